package io.murmur.migration.psync;

import static io.murmur.migration.redis.RedisConnection.command;
import static io.murmur.migration.redis.RedisConnection.fields;
import static io.murmur.migration.redis.RedisConnection.list;
import static io.murmur.migration.redis.RedisConnection.text;

import io.murmur.migration.cluster.MurmurDataset;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Makes a stream responsible for the slots that its master has received in a Redis Cluster.
 *
 * <p>The streams of a slot's old and new master have no common order. Only one of them is therefore applied at a time.
 * When that changes, all keys of the slot, in Murmur and in the source, are marked as stale. This works for every
 * method of moving slots, and also replaces a stream that cannot be continued. Not thread-safe.
 */
final class SlotHandover {
    private static final int MAX_SLOTS = 128;

    private final SyncState state;
    private final RedisSource source;
    private final TargetSession target;
    private final MurmurDataset replica;
    private final StreamApplier applier;

    SlotHandover(
            SyncState state, RedisSource source, TargetSession target, MurmurDataset replica, StreamApplier applier) {
        this.state = state;
        this.source = source;
        this.target = target;
        this.replica = replica;
        this.applier = applier;
    }

    /** Hands over some of the slots that are waiting. Returns false if there are none, or their stream is not ready. */
    boolean handOverSome() throws IOException, InterruptedException {
        for (ShardStream stream : state.startedStreams()) {
            BitSet waiting = stream.waitingSlots();
            if (!waiting.isEmpty()) {
                handOver(stream, waiting.stream().limit(MAX_SLOTS).boxed().toList());
                return true;
            }
        }
        return false;
    }

    private void handOver(ShardStream stream, List<Integer> slots) throws IOException, InterruptedException {
        List<DatabaseKey> keys = advanceAndListSource(stream, slots);
        for (int database : replica.databases()) {
            if (!isEmpty(database)) {
                keys.addAll(listTarget(database, slots));
            }
        }
        state.staleKeys().addAll(keys);
        for (ShardStream other : state.streams()) {
            slots.forEach(slot -> other.slots().set(slot, other.equals(stream)));
        }
        state.save();
    }

    /** Lists the slots' keys on the new master, and applies its stream up to that moment. */
    private List<DatabaseKey> advanceAndListSource(ShardStream stream, List<Integer> slots)
            throws IOException, InterruptedException {
        List<Integer> databases;
        List<?> replies;
        try (RedisConnection master = source.connect(stream.master())) {
            databases = databases(master.call("INFO", "keyspace"));
            List<byte[][]> commands = new ArrayList<>(
                    List.of(command("MULTI"), command("INFO", "replication"), command("INFO", "keyspace")));
            for (int database : databases) {
                commands.add(command("SELECT", database));
                slots.forEach(slot -> commands.add(command("CLUSTER", "GETKEYSINSLOT", slot, Integer.MAX_VALUE)));
            }
            commands.add(command("EXEC"));
            List<@Nullable Object> queued = master.pipeline(commands);
            for (Object reply : queued) {
                if (reply instanceof ErrorReplyException error) {
                    throw error.explain(master.address());
                }
            }
            replies = list(queued.getLast());
        }
        if (!databases.containsAll(databases(replies.get(1)))) {
            throw new IOException(stream.master() + " has received a database while its keys were listed");
        }
        List<DatabaseKey> keys = new ArrayList<>();
        int index = 2;
        for (int database : databases) {
            for (Object names : replies.subList(index + 1, index + 1 + slots.size())) {
                list(names).forEach(name -> keys.add(new DatabaseKey(database, (byte[]) name)));
            }
            index += 1 + slots.size();
        }
        applier.advance(stream, replies.getFirst());
        return keys;
    }

    private static List<Integer> databases(@Nullable Object keyspaceInfo) throws IOException {
        return fields(keyspaceInfo).keySet().stream()
                .filter(name -> name.matches("db\\d+"))
                .map(name -> Integer.valueOf(name.substring(2)))
                .toList();
    }

    private boolean isEmpty(int database) throws IOException {
        List<@Nullable Object> replies = target.pipeline(List.of(command("SELECT", database), command("RANDOMKEY")));
        target.succeeded(replies.getFirst());
        return target.succeeded(replies.getLast()) == null;
    }

    private List<DatabaseKey> listTarget(int database, List<Integer> slots) throws IOException {
        List<DatabaseKey> keys = new ArrayList<>();
        Map<Integer, String> cursors = new TreeMap<>();
        slots.forEach(slot -> cursors.put(slot, "0"));
        while (!cursors.isEmpty()) {
            List<byte[][]> commands = new ArrayList<>();
            commands.add(command("SELECT", database));
            cursors.forEach(
                    (slot, cursor) -> commands.add(command("CLUSTERSCAN", cursor, "SLOT", slot, "COUNT", 1000)));
            Iterator<@Nullable Object> replies = target.pipeline(commands).iterator();
            target.succeeded(replies.next());
            for (Map.Entry<Integer, String> cursor : cursors.entrySet()) {
                List<?> page = list(target.succeeded(replies.next()));
                cursor.setValue(text(page.get(0)));
                list(page.get(1)).forEach(name -> keys.add(new DatabaseKey(database, (byte[]) name)));
            }
            cursors.values().removeIf("0"::equals);
        }
        return keys;
    }
}
