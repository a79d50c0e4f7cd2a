package io.murmur.redis.value;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Lists;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.ExpiringElements;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.redis.rdb.GroupSource;
import io.murmur.redis.rdb.ValueWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Writes a stored value of any size as RDB data. Of a paged value, it keeps in memory only one range of elements, and a
 * stream's groups and consumers.
 */
public final class StoredValueWriter {

    private static final int STRING_CHUNK_BYTES = 1 << 20;

    /** A cell that has not expired. */
    private final Cell.Live cell;

    /** Fields and members that have expired by this time are omitted. */
    private final long nowMillis;

    /** Must supply every page on demand. */
    private final PageContext pages;

    public StoredValueWriter(Cell.Live cell, long nowMillis, PageContext pages) {
        this.cell = cell;
        this.nowMillis = nowMillis;
        this.pages = pages;
    }

    /**
     * Writes the value.
     *
     * @throws io.murmur.redis.rdb.DumpException if the writer's dialect cannot represent it
     */
    public void writeTo(ValueWriter out) throws IOException {
        if (!cell.value().isPaged()) {
            out.write(RdbValueConverter.toRedis(cell, nowMillis, pages));
            return;
        }
        switch (cell.kind()) {
            case PAGED_STRING -> writeString(out);
            case PAGED_LIST ->
                out.writeList(elements(
                        ElementList::of,
                        (list, from, to) -> Lists.transform(list.range(from, to), BinaryString::bytes)));
            case PAGED_SORTED_SET ->
                out.writeSortedSet(elements(
                        ScoredMembers::of,
                        (set, from, to) -> Lists.transform(set.range(from, to), RdbValueConverter::scoredMember)));
            case PAGED_SET -> out.writeSet(liveElements(MemberSet::of, RdbValueConverter::member));
            case PAGED_HASH -> out.writeHash(liveElements(HashFields::of, RdbValueConverter::field));
            case STREAM -> writeStream(out);
            default -> throw new IllegalStateException("cannot write a value of kind " + cell.kind());
        }
    }

    private <C> Supplier<C> copies(StoredCollection.Decoder<C> decoder) {
        return () -> decoder.of(cell, nowMillis, pages);
    }

    private <C extends StoredCollection, T> Collection<T> elements(
            StoredCollection.Decoder<C> decoder, ElementRanges.RangeReader<C, T> reader) {
        Supplier<C> copies = copies(decoder);
        return new ElementRanges<>(copies, copies.get().size(), reader);
    }

    private <P, T> Collection<T> liveElements(
            StoredCollection.Decoder<ExpiringElements<P>> decoder, BiFunction<BinaryString, P, T> converter) {
        Supplier<ExpiringElements<P>> copies = copies(decoder);
        ExpiringElements<P> first = copies.get();
        return new ElementRanges<>(copies, first.size(), first.positions(), (table, from, to) -> {
            List<T> elements = new ArrayList<>();
            table.forEach(from, to, true, (name, element) -> elements.add(converter.apply(name, element)));
            return elements;
        });
    }

    private void writeString(ValueWriter out) throws IOException {
        int length = StringValue.lengthOf(cell.value());
        List<Integer> offsets = IntStream.iterate(0, from -> from < length, from -> from + STRING_CHUNK_BYTES)
                .boxed()
                .toList();
        out.writeString(
                length,
                Lists.transform(
                        offsets,
                        from -> StringValue.of(cell, pages).read(from, Math.min(length, from + STRING_CHUNK_BYTES))));
    }

    private void writeStream(ValueWriter out) throws IOException {
        Supplier<EntryStream> copies = copies(EntryStream::of);
        EntryStream stream = copies.get();
        List<GroupSource> groups = new ArrayList<>();
        stream.groups().forEach(group -> groups.add(sourceOf(group, copies)));
        if (stream.delayed().size() > 0) {
            groups.add(new GroupSource(
                    RdbStreamConverter.DELAYED_GROUP,
                    StreamId.MAX,
                    ConsumerGroup.UNKNOWN,
                    new ElementRanges<>(copies, stream.delayed().size(), RdbStreamConverter::delayedAsConsumers),
                    List.of(),
                    consumer -> List.of()));
        }
        out.writeStream(new ElementRanges<>(copies, stream.length(), EntryStream::range), stream.history(), groups);
    }

    private static GroupSource sourceOf(ConsumerGroup group, Supplier<EntryStream> copies) {
        byte[] name = group.name();
        List<GroupConsumer> consumers = new ArrayList<>(group.consumers());
        if (group.releasedCount() > 0) {
            // Each pending entry needs an owner.
            consumers.add(new GroupConsumer(
                    ConsumerGroup.RELEASED.getBytes(US_ASCII), group.releasedCount(), GroupConsumer.NEVER_ACTIVE));
        }
        return new GroupSource(
                name,
                group.lastDelivered(),
                group.entriesRead(),
                consumers,
                new ElementRanges<>(copies, group.pendingCount(), (stream, from, to) -> {
                    ConsumerGroup copy = groupOf(stream, name);
                    return copy.pending(copy.pendingIdAt(from), StreamId.MAX, to - from, null);
                }),
                consumer -> new ElementRanges<>(
                        copies,
                        group.pendingCount(consumer),
                        (stream, from, to) -> groupOf(stream, name).pendingIds(consumer, from, to)));
    }

    private static ConsumerGroup groupOf(EntryStream stream, byte[] name) {
        return Objects.requireNonNull(stream.group(name));
    }
}
