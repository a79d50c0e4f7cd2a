package io.murmur.benchmarks.peers;

import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.cluster.SlotHash;
import io.murmur.benchmarks.driver.Target;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.Supplier;

/** Pipelines each write with WAIT. WAIT blocks its connection, so each write in flight uses a separate one. */
final class RedisWaitTarget implements Target {

    /** The WAIT timeout, far longer than local replication takes. */
    private static final long WAIT_MILLIS = 5000;

    private final Target reading;
    private final int replicas;
    private final Runnable closing;
    private final Master[] masterBySlot = new Master[SlotHash.SLOT_COUNT];

    RedisWaitTarget(Target reading, int replicas, Runnable closing) {
        this.reading = reading;
        this.replicas = replicas;
        this.closing = closing;
    }

    void addMaster(List<Integer> slots, int connections, Supplier<StatefulRedisConnection<byte[], byte[]>> connect) {
        Master master = new Master(replicas);
        for (int i = 0; i < connections; i++) {
            StatefulRedisConnection<byte[], byte[]> connection = connect.get();
            connection.setAutoFlushCommands(false);
            master.free.add(connection);
        }
        slots.forEach(slot -> masterBySlot[slot] = master);
    }

    @Override
    public void expect(int valueBytes) {
        reading.expect(valueBytes);
    }

    @Override
    public CompletionStage<Boolean> get(byte[] key) {
        return reading.get(key);
    }

    @Override
    public CompletionStage<?> put(byte[] key, byte[] value) {
        return masterBySlot[SlotHash.getSlot(key)].writeAndWait(redis -> redis.set(key, value));
    }

    @Override
    public CompletionStage<?> increment(byte[] key) {
        return masterBySlot[SlotHash.getSlot(key)].writeAndWait(redis -> redis.incr(key));
    }

    @Override
    public void close() {
        closing.run();
        reading.close();
    }

    /** The pool of idle connections to one master. */
    private record Master(int replicas, Queue<StatefulRedisConnection<byte[], byte[]>> free) {

        Master(int replicas) {
            this(replicas, new ConcurrentLinkedQueue<>());
        }

        CompletionStage<?> writeAndWait(Function<RedisAsyncCommands<byte[], byte[]>, CompletionStage<?>> command) {
            StatefulRedisConnection<byte[], byte[]> connection = free.poll();
            if (connection == null) {
                throw new IllegalStateException("more writes in flight than connections");
            }
            CompletionStage<?> write = command.apply(connection.async());
            CompletionStage<Long> waited = connection.async().waitForReplication(replicas, WAIT_MILLIS);
            connection.flushCommands();
            return write.thenCombine(waited, (ok, reached) -> {
                        if (reached < replicas) {
                            throw new IllegalStateException("too few replicas acknowledged WAIT: " + reached);
                        }
                        return reached;
                    })
                    .whenComplete((ok, failure) -> free.add(connection));
        }
    }
}
