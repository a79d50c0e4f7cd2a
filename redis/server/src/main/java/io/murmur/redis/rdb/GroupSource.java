package io.murmur.redis.rdb;

import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A consumer group for a {@link ValueWriter}. Unlike in a {@link RedisValue.Group}, the pending entries need not be in
 * memory.
 *
 * @param pending in the order of their IDs
 * @param pendingIds returns the IDs of the entries that are pending for the named consumer, in ascending order
 */
public record GroupSource(
        byte[] name,
        StreamId lastDelivered,
        long entriesRead,
        Collection<GroupConsumer> consumers,
        Collection<PendingEntry> pending,
        Function<byte[], Collection<StreamId>> pendingIds) {

    static GroupSource of(RedisValue.Group group) {
        Map<byte[], List<StreamId>> idsByOwner = new TreeMap<>(Arrays::compare);
        for (PendingEntry entry : group.pending()) {
            idsByOwner
                    .computeIfAbsent(entry.consumer(), absent -> new ArrayList<>())
                    .add(entry.id());
        }
        return new GroupSource(
                group.name(),
                group.lastDelivered(),
                group.entriesRead(),
                group.consumers(),
                group.pending(),
                consumer -> idsByOwner.getOrDefault(consumer, List.of()));
    }
}
