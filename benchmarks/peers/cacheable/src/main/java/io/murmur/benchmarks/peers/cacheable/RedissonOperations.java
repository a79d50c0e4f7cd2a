package io.murmur.benchmarks.peers.cacheable;

import java.util.List;
import java.util.Objects;
import org.redisson.api.RBucket;
import org.redisson.api.RStream;
import org.redisson.api.RTransaction;
import org.redisson.api.RedissonClient;
import org.redisson.api.TransactionOptions;
import org.redisson.api.stream.StreamAddArgs;
import org.redisson.api.stream.StreamCreateGroupArgs;
import org.redisson.api.stream.StreamReadGroupArgs;
import org.redisson.client.codec.LongCodec;
import org.redisson.client.codec.StringCodec;

/**
 * Runs the operations with Redisson. The queue is a stream, because {@code RReliableQueue} needs the commercial edition.
 * An acknowledged message stays in the stream, which spares Redisson the deletion that Murmur performs.
 */
final class RedissonOperations implements ClientOperations {
    private static final String GROUP = "workers";

    private final RedissonClient client;
    private final RStream<String, String> queue;

    RedissonOperations(RedissonClient client) {
        this.client = client;
        this.queue = client.getStream("queue", StringCodec.INSTANCE);
        queue.createGroup(StreamCreateGroupArgs.name(GROUP).makeStream());
    }

    @Override
    public void lockAndUnlock(String name) {
        ClientOperations.lockAndUnlock(client.getLock(name));
    }

    @Override
    public void send(String message) {
        queue.add(StreamAddArgs.entry("body", message));
    }

    @Override
    public boolean receiveAndAcknowledge() {
        var messages = queue.readGroup(
                GROUP, "worker", StreamReadGroupArgs.neverDelivered().count(1));
        return messages != null
                && !messages.isEmpty()
                && queue.ack(GROUP, messages.keySet().iterator().next()) > 0;
    }

    /** Is only READ COMMITTED, so it can lose an update. Writes in key order, because each write takes a lock. */
    @Override
    public void transfer(String from, String to) {
        RTransaction transaction = client.createTransaction(TransactionOptions.defaults());
        for (String key : from.compareTo(to) < 0 ? List.of(from, to) : List.of(to, from)) {
            RBucket<Long> counter = transaction.getBucket(key, LongCodec.INSTANCE);
            counter.set(Objects.requireNonNullElse(counter.get(), 0L) + (key.equals(to) ? 1 : -1));
        }
        transaction.commit();
    }
}
