package io.murmur.migration.reverse;

import static io.murmur.migration.redis.RedisConnection.command;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.CollectionDifference;
import io.murmur.datatypes.collection.CollectionDifference.NameChanges;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamDifference;
import io.murmur.datatypes.stream.StreamDifference.Changes;
import io.murmur.datatypes.stream.StreamDifference.InGroup;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PagedTree;
import io.murmur.datatypes.tree.Root;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeDifference.Splice;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.rdb.RedisValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the Redis commands that turn one version of a paged value into another. */
final class DifferenceCommands {
    /** Limits the time for which a transaction delays the other clients of Redis. */
    private static final int MAX_COMMANDS = 200_000;

    /** Stands in for list elements, because {@code LINSERT} and {@code LREM} take a value instead of an index. */
    private static final byte[] MARKER = ("murmur:" + UUID.randomUUID()).getBytes(US_ASCII);

    private final byte[] key;
    private final List<byte[][]> commands = new ArrayList<>();

    /** Whether the commands so far express all changes so far. */
    private boolean isComplete = true;

    private DifferenceCommands(byte[] key) {
        this.key = key;
    }

    /**
     * Returns the commands for a key that has the value {@code before}, or null if it should be replaced instead. They
     * may remove the key's TTL, and the key should also be replaced if one of them fails.
     *
     * @throws io.murmur.datatypes.tree.MissingPages if {@code pages} lacks a page that differs
     */
    static @Nullable List<byte[][]> between(byte[] key, TypedValue before, TypedValue after, PageContext pages) {
        if (!after.isPaged()
                || !StoredRoot.of(before).id().equals(StoredRoot.of(after).id())
                // The comparison would read more removed data than there is left.
                || (after.isCollection() && before.totalBytes() > 3 * after.totalBytes())) {
            return null;
        }
        Root older = Root.decode(before, pages);
        Root newer = Root.decode(after, pages);
        CollectionDifference difference = new CollectionDifference(older, newer);
        DifferenceCommands out = new DifferenceCommands(key);
        switch (after.kind()) {
            case PAGED_HASH -> out.changeHash(difference.ofHashOrSet());
            case PAGED_SET -> out.changeSet(difference.ofHashOrSet());
            case PAGED_SORTED_SET -> out.changeSortedSet(difference.ofSortedSet());
            case PAGED_LIST -> out.changeList(difference.ofList(), older.tree(0));
            case PAGED_STRING ->
                out.changeString(difference.ofString(), StringValue.lengthOf(before), StringValue.lengthOf(after));
            case STREAM -> out.changeStream(new StreamDifference(older, newer));
            default -> throw new IllegalArgumentException("unknown kind of root: " + after.kind());
        }
        return out.isComplete && out.commands.size() <= MAX_COMMANDS ? out.commands : null;
    }

    /** Adds a command whose first argument is the key. */
    private void add(String name, Object... arguments) {
        commands.add(command(
                Stream.concat(Stream.of(name, key), Stream.of(arguments)).toArray()));
    }

    private void require(boolean condition) {
        isComplete &= condition;
    }

    private void changeHash(NameChanges<HashFields.Field> changes) {
        changes.written().forEach((name, field) -> {
            add("HSET", name.bytes(), field.value());
            if (field.expiresAtMillis() != Cell.NEVER) {
                add("HPEXPIREAT", RedisValue.Field.unixMillisOf(field.expiresAtMillis()), "FIELDS", 1, name.bytes());
            }
        });
        remove("HDEL", changes.removed());
    }

    private void changeSet(NameChanges<HashFields.Field> changes) {
        changes.written().forEach((name, member) -> {
            require(member.expiresAtMillis() == Cell.NEVER);
            // SADD alone would keep the member's TTL.
            add("SREM", name.bytes());
            add("SADD", name.bytes());
        });
        remove("SREM", changes.removed());
    }

    private void changeSortedSet(NameChanges<Double> changes) {
        changes.written().forEach((name, score) -> add("ZADD", score, name.bytes()));
        remove("ZREM", changes.removed());
    }

    private void remove(String command, List<BinaryString> names) {
        names.forEach(name -> add(command, name.bytes()));
    }

    private void changeString(Map<Integer, byte[]> blocks, int oldLength, int newLength) {
        require(newLength >= oldLength);
        if (newLength > oldLength) {
            add("SETRANGE", newLength - 1, new byte[1]);
        }
        blocks.forEach((offset, block) -> add("SETRANGE", offset, block));
    }

    // ---- lists

    /** Starts at the tail, so that the indexes of the remaining splices stay valid. */
    private void changeList(List<Splice> splices, PagedTree before) {
        for (Splice splice : splices.reversed()) {
            if (splice.rank() + splice.removedCount() == before.size()) {
                changeEnd("RPOP", splice.removedCount(), "RPUSH", splice.added());
            } else if (splice.rank() == 0) {
                changeEnd("LPOP", splice.removedCount(), "LPUSH", splice.added().reversed());
            } else {
                changeMiddle(splice, before);
            }
        }
    }

    private void changeEnd(String pop, long removedCount, String push, List<byte[]> added) {
        if (removedCount > 0) {
            add(pop, removedCount);
        }
        added.forEach(element -> add(push, element));
    }

    private void changeMiddle(Splice splice, PagedTree before) {
        List<byte[]> added = splice.added();
        int removedCount = Math.toIntExact(splice.removedCount());
        for (int i = 0; i < removedCount; i++) {
            add("LSET", splice.rank() + i, i < added.size() ? added.get(i) : MARKER);
        }
        long next = splice.rank() + removedCount;
        if (added.size() < removedCount) {
            add("LREM", removedCount - added.size(), MARKER);
        } else if (added.size() > removedCount) {
            add("LSET", next, MARKER);
            added.subList(removedCount, added.size()).forEach(element -> add("LINSERT", "BEFORE", MARKER, element));
            add("LSET", splice.rank() + added.size(), before.valueAt(next));
        }
    }

    // ---- streams

    /** Deletes entries last, because {@code XCLAIM} cannot make a deleted entry pending. */
    private void changeStream(StreamDifference difference) {
        EntryStream stream = difference.stream();
        Changes<StreamId, StreamEntry> entries = difference.entries();
        require(entries.replaced().isEmpty() && !difference.hasDelayedChanges());
        for (StreamEntry entry : entries.added()) {
            add(
                    "XADD",
                    Stream.concat(Stream.of(entry.id()), entry.fields().stream())
                            .toArray());
        }
        // Redis limits a group's count of read entries to the count of added ones.
        setHistory(stream.history());
        Changes<byte[], ConsumerGroup> groups = difference.groups();
        groups.added().forEach(group -> setPosition("CREATE", group));
        groups.replaced().forEach(group -> setPosition("SETID", group));
        changeConsumers(difference.consumers());
        changePending(difference.pending(), stream, entries.removed());
        groups.removed().forEach(name -> commands.add(command("XGROUP", "DESTROY", key, name)));
        if (!entries.removed().isEmpty()) {
            deleteEntries(entries.removed(), stream);
            setHistory(stream.history());
        }
    }

    private void setHistory(StreamHistory history) {
        add("XSETID", history.lastId(), "ENTRIESADDED", history.entriesAdded(), "MAXDELETEDID", history.maxDeletedId());
    }

    private void setPosition(String subcommand, ConsumerGroup group) {
        commands.add(command(
                "XGROUP", subcommand, key, group.name(), group.lastDelivered(), "ENTRIESREAD", group.entriesRead()));
    }

    /** No command sets the times at which a consumer was last seen and active. */
    private void changeConsumers(Changes<InGroup<byte[]>, InGroup<GroupConsumer>> consumers) {
        consumers.removed().forEach(each -> changeConsumer("DELCONSUMER", each.group(), each.item()));
        consumers
                .added()
                .forEach(each -> changeConsumer(
                        "CREATECONSUMER", each.group(), each.item().name()));
    }

    private void changeConsumer(String subcommand, byte[] group, byte[] consumer) {
        if (!ConsumerGroup.isReleased(consumer)) {
            commands.add(command("XGROUP", subcommand, key, group, consumer));
        }
    }

    private void changePending(
            Changes<InGroup<StreamId>, InGroup<PendingEntry>> pending, EntryStream stream, List<StreamId> removedIds) {
        pending.removed().forEach(each -> add("XACK", each.group(), each.item()));
        List<InGroup<PendingEntry>> claimed = new ArrayList<>(pending.added());
        claimed.addAll(pending.replaced());
        stream.prefetch(claimed.stream().map(each -> each.item().id()).toList(), false);
        for (InGroup<PendingEntry> each : claimed) {
            PendingEntry entry = each.item();
            require(!entry.isReleased() && !entry.isDelayed());
            require(stream.contains(entry.id()) || Collections.binarySearch(removedIds, entry.id()) >= 0);
            add(
                    "XCLAIM",
                    each.group(),
                    entry.consumer(),
                    0,
                    entry.id(),
                    "TIME",
                    entry.deliveredMillis(),
                    "RETRYCOUNT",
                    entry.deliveryCount(),
                    "FORCE",
                    "JUSTID");
        }
    }

    /** Trims where it can, because {@code XDEL} raises the greatest deleted ID. */
    private void deleteEntries(List<StreamId> ids, EntryStream stream) {
        StreamId oldest = stream.oldestId();
        if (stream.length() == 0) {
            add("XTRIM", "MAXLEN", 0);
        } else {
            add("XTRIM", "MINID", oldest);
            ids.stream().filter(id -> id.isAfter(oldest)).forEach(id -> add("XDEL", id));
        }
    }
}
