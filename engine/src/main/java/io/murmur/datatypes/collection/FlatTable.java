package io.murmur.datatypes.collection;

import io.murmur.model.Cell;
import io.murmur.protocol.wire.ExpiringValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds all elements of a hash or set in memory, in insertion order.
 *
 * @param <P> the data stored for each name
 */
final class FlatTable<P> implements TableLayout<P> {

    private final ElementCodec<P> codec;
    private final Map<BinaryString, P> elements = new LinkedHashMap<>();
    private List<BinaryString> expired = List.of();
    /** The number of elements that have an expiry time. */
    private int expiringCount;

    FlatTable(ElementCodec<P> codec) {
        this.codec = codec;
    }

    /** Adds a decoded element, or records it as expired if its time has passed. */
    void addDecoded(BinaryString name, P element, long nowMillis) {
        if (nowMillis < codec.expiry(element)) {
            put(name, element);
        } else {
            expired = expired.isEmpty() ? new ArrayList<>() : expired;
            expired.add(name);
        }
    }

    @Override
    public int size() {
        return elements.size();
    }

    @Override
    public boolean contains(BinaryString name) {
        return elements.containsKey(name);
    }

    @Override
    public List<BinaryString> names(int from, int to) {
        return new ArrayList<>(elements.keySet()).subList(from, to);
    }

    @Override
    public @Nullable P get(BinaryString name) {
        return elements.get(name);
    }

    @Override
    public @Nullable Long expiresAtMillis(BinaryString name) {
        P element = elements.get(name);
        return element == null ? null : (Long) codec.expiry(element);
    }

    @Override
    public boolean put(BinaryString name, P element) {
        P previous = elements.put(name, element);
        expiringCount += countExpiry(element) - countExpiry(previous);
        return previous == null;
    }

    @Override
    public boolean remove(BinaryString name) {
        P previous = elements.remove(name);
        expiringCount -= countExpiry(previous);
        return previous != null;
    }

    private int countExpiry(@Nullable P element) {
        return element != null && codec.expiry(element) != Cell.NEVER ? 1 : 0;
    }

    @Override
    public void forEach(int from, int to, boolean withValues, BiConsumer<BinaryString, P> action) {
        int position = 0;
        for (Map.Entry<BinaryString, P> element : elements.entrySet()) {
            if (position >= from && position < to) {
                action.accept(element.getKey(), element.getValue());
            }
            position++;
        }
    }

    @Override
    public boolean hasExpiringElements() {
        return expiringCount > 0;
    }

    @Override
    public byte[] header() {
        if (expiringCount == 0) {
            return ExpiringValue.header(Cell.NEVER, Cell.NEVER, 0);
        }
        LongSummaryStatistics times =
                elements.values().stream().mapToLong(codec::expiry).summaryStatistics();
        return ExpiringValue.header(times.getMin(), times.getMax(), 0);
    }

    @Override
    public boolean deleteExpired(int limit, boolean needsNames) {
        // Decoding has already omitted the expired elements, so encoding the table deletes them.
        return !expired.isEmpty();
    }

    @Override
    public List<BinaryString> finishChanges() {
        List<BinaryString> deleted = expired;
        expired = List.of();
        return deleted;
    }
}
