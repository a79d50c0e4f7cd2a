package io.murmur.redis.server;

import io.murmur.redis.session.ResolvedCommand;
import io.netty.channel.EventLoop;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The writes that the connections of one event loop have received, but that the cluster cannot yet order before a read:
 * they are queued, or part of a {@link SharedTransaction}. A later read from the same host waits for them, because some
 * clients write asynchronously on one connection and read on another (docs/design/reads.md#order-of-arrival). Confined
 * to the event loop.
 */
final class QueuedWrites {
    /** Bounds the delay that one slow connection causes for another. */
    private static final int MAX_WAIT_MILLIS = 1_000;

    private static final int MULTIPLIER = ThreadLocalRandom.current().nextInt() | 1;

    private final EventLoop loop;

    /** The last write for each hash of a host and a key. It replaces one that another connection has queued. */
    private final IntObjectMap<PendingCommand> writes = new IntObjectHashMap<>();

    private final Map<PendingCommand, CompletableFuture<Boolean>> awaited = new HashMap<>();

    QueuedWrites(EventLoop loop) {
        this.loop = loop;
    }

    boolean isEmpty() {
        return writes.isEmpty();
    }

    void add(String host, PendingCommand write) {
        for (byte[] key : keysOf(write.command())) {
            writes.put(hash(host, key), write);
        }
    }

    /** Removes a completed write, if it was added. */
    void remove(String host, PendingCommand write) {
        for (byte[] key : writes.isEmpty() ? List.<byte[]>of() : keysOf(write.command())) {
            int hash = hash(host, key);
            if (write.equals(writes.get(hash))) {
                writes.remove(hash);
            }
        }
        CompletableFuture<Boolean> done = awaited.isEmpty() ? null : awaited.remove(write);
        if (done != null) {
            done.complete(true);
        }
    }

    /** Returns a future for the writes of a read's keys that pass a test, or null if there are none. */
    @Nullable
    CompletableFuture<?> await(String host, ResolvedCommand read, Predicate<PendingCommand> isEarlier) {
        CompletableFuture<?> all = null;
        for (byte[] key : keysOf(read)) {
            PendingCommand write = writes.get(hash(host, key));
            if (write != null && isEarlier.test(write)) {
                CompletableFuture<?> done = awaited.computeIfAbsent(write, ignored -> newWait());
                all = all == null ? done : CompletableFuture.allOf(all, done);
            }
        }
        return all;
    }

    private CompletableFuture<Boolean> newWait() {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        loop.schedule(() -> done.complete(false), MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
        return done;
    }

    /** Omits the keys of a huge command, which would stall the event loop. */
    private static List<byte[]> keysOf(ResolvedCommand command) {
        return command.request().size() > CommandBatch.MAX_KEYS ? List.of() : command.keyArguments();
    }

    /** Permutes the hash, because the map probes linearly and similar keys have consecutive hashes. */
    private static int hash(String host, byte[] key) {
        return Integer.reverse((host.hashCode() + Arrays.hashCode(key)) * MULTIPLIER);
    }
}
