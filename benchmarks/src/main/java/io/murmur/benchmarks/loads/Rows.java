package io.murmur.benchmarks.loads;

import java.util.List;
import java.util.stream.Stream;

/** The list of all rows. */
public final class Rows {

    /** The rows of the command line come first, because they need a server without other data. */
    public static final List<Row> ALL = Stream.of(
                    CommandLineRows.ROWS,
                    StringRows.ROWS,
                    CollectionRows.ROWS,
                    TransactionRows.ROWS,
                    KeyspaceRows.ROWS,
                    NotificationRows.ROWS,
                    JavaCacheRows.ROWS,
                    JavaCollectionRows.ROWS,
                    JavaEventRows.ROWS,
                    JavaLockRows.ROWS,
                    SpringRows.ROWS,
                    HttpRows.ROWS)
            .flatMap(List::stream)
            .toList();

    private Rows() {}

    public static Row named(String name) {
        return ALL.stream().filter(row -> row.name().equals(name)).findFirst().orElseThrow();
    }
}
