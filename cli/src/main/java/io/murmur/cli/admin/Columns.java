package io.murmur.cli.admin;

import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The columns of a {@link TextTable} that has one row for each item of type {@code T}. */
final class Columns<T> {

    private final Map<String, Function<T, @Nullable Object>> cells = new LinkedHashMap<>();

    /** Appends a column. The headings must differ. */
    Columns<T> add(String heading, Function<T, @Nullable Object> cell) {
        cells.put(heading, cell);
        return this;
    }

    /** Appends a column that describes a part of each item, and has a dash where that part is null. */
    <P> Columns<T> add(String heading, Function<T, @Nullable P> part, Function<P, @Nullable Object> cell) {
        return add(heading, item -> {
            P known = part.apply(item);
            return known == null ? null : cell.apply(known);
        });
    }

    void print(Iterable<T> items, PrintWriter out) {
        TextTable table = new TextTable(cells.keySet().toArray(String[]::new));
        for (T item : items) {
            table.row(cells.values().stream().map(cell -> cell.apply(item)).toArray());
        }
        table.print(out);
    }
}
