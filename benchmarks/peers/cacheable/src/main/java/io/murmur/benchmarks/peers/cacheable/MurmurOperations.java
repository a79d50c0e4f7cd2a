package io.murmur.benchmarks.peers.cacheable;

import com.google.common.base.Suppliers;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueView;
import java.time.Duration;
import java.util.function.Supplier;

/** Runs the operations with Murmur's Java client. Creates the queue on first use, because a baseline may have none. */
final class MurmurOperations implements ClientOperations {
    private final MurmurClient client;
    private final Cache<String, Long> cache;
    private final Supplier<QueueView<String>> queue;

    MurmurOperations(MurmurClient client) {
        this.client = client;
        this.cache = client.cache("default", Codec.string(), Codec.decimal());
        this.queue = Suppliers.memoize(() -> cache.queueView("queue", Codec.string(), Duration.ofMinutes(5)));
    }

    @Override
    public void lockAndUnlock(String name) {
        ClientOperations.lockAndUnlock(client.lock(name));
    }

    @Override
    public void send(String message) {
        queue.get().send(message);
    }

    @Override
    public boolean receiveAndAcknowledge() throws InterruptedException {
        return queue.get().receive(Duration.ZERO).map(queue.get()::acknowledge).isPresent();
    }

    @Override
    public void transfer(String from, String to) {
        client.transaction(tx -> {
            tx.put(cache, from, tx.get(cache, from).orElse(0L) - 1);
            tx.put(cache, to, tx.get(cache, to).orElse(0L) + 1);
        });
    }
}
