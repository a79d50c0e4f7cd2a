package io.murmur.migration;

import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Follower;
import io.murmur.migration.data.Progress;
import io.murmur.migration.data.RedisKeyState;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** A follower that lags as much as it may: it applies changes only in {@link #drain} and {@link #inspect}. */
final class MemoryFollower implements Follower {
    /** Runs before a step, a drain or the finish, and may fail it. */
    interface Hook {
        void before(String operation) throws IOException;
    }

    private final MemorySide origin;
    private final MemorySide replica;
    private final Hook hook;
    private final Queue<RedisKeyState> stream = new ConcurrentLinkedQueue<>();
    private final Map<DatabaseKey, Integer> omissions = new ConcurrentHashMap<>();
    private final AtomicInteger fullCopies = new AtomicInteger();
    private Consumer<DatabaseKey> listener = key -> {};

    MemoryFollower(MemorySide origin, MemorySide replica, Hook hook) {
        this.origin = origin;
        this.replica = replica;
        this.hook = hook;
    }

    /** Writes to the origin, as an application does. */
    void write(RedisKeyState state) {
        write(state, state);
    }

    /** Writes to the origin, and later applies another state to the replica. */
    void write(RedisKeyState state, RedisKeyState applied) {
        origin.put(state);
        stream.add(applied);
    }

    /** Omits a key from the next inspections. */
    void omit(DatabaseKey key, int inspections) {
        omissions.put(key, inspections);
    }

    void startFullCopy() {
        fullCopies.incrementAndGet();
    }

    @Override
    public void step() throws IOException {
        hook.before("step");
        LockSupport.parkNanos(1_000_000);
    }

    @Override
    public void drain() throws IOException {
        hook.before("drain");
        apply();
    }

    private void apply() {
        for (RedisKeyState state = stream.poll(); state != null; state = stream.poll()) {
            replica.put(state);
            listener.accept(state.key());
        }
    }

    @Override
    public void inspect(Collection<DatabaseKey> keys, Inspector inspector) throws IOException, InterruptedException {
        apply();
        inspector.accept(origin.read(keys.stream()
                .filter(key -> omissions.merge(key, -1, Integer::sum) < 0)
                .toList()));
    }

    @Override
    public void onChange(Consumer<DatabaseKey> changed) {
        listener = changed;
    }

    @Override
    public void finish() throws IOException {
        hook.before("finish");
    }

    @Override
    public Progress progress() {
        return new Progress(Progress.Phase.FOLLOWING, 0, 0, 0, 0, 0, 0, Duration.ZERO, 0, fullCopies.get());
    }

    @Override
    public void close() {}
}
