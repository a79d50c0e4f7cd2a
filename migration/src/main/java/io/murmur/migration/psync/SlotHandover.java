package io.murmur.migration.psync;

import static io.murmur.migration.redis.RedisConnection.command;
import static io.murmur.migration.redis.RedisConnection.fields;
import static io.murmur.migration.redis.RedisConnection.list;

import io.murmur.migration.cluster.MurmurDataset;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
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
    private final MurmurDataset replica;
    private final StreamApplier applier;

    SlotHandover(SyncState state, RedisSource source, MurmurDataset replica, StreamApplier applier) {
        this.state = state;
        this.source = source;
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
        keys.addAll(replica.keysInSlots(slots.stream().collect(BitSet::new, BitSet::set, BitSet::or)));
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
        return List.copyOf(RedisConnection.keyCounts(fields(keyspaceInfo)).keySet());
    }
}
