package io.murmur.benchmarks.driver;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** An in-memory target that replies immediately, or when the test runs the queued reply. */
final class FakeTarget implements Target {

    final Map<String, Integer> valueBytes = new HashMap<>();
    final Queue<Runnable> pendingReplies = new ArrayDeque<>();
    boolean repliesImmediately = true;
    int expected;
    long calls;
    int inFlight;
    int maxInFlight;
    boolean closed;

    @Override
    public void expect(int bytes) {
        expected = bytes;
    }

    @Override
    public CompletionStage<Boolean> get(byte[] key) {
        String name = new String(key, StandardCharsets.US_ASCII);
        return reply(() -> valueBytes.getOrDefault(name, -1) == expected);
    }

    @Override
    public CompletionStage<Boolean> put(byte[] key, byte[] value) {
        String name = new String(key, StandardCharsets.US_ASCII);
        return reply(() -> {
            valueBytes.put(name, value.length);
            return true;
        });
    }

    private CompletionStage<Boolean> reply(Supplier<Boolean> outcome) {
        calls++;
        inFlight++;
        maxInFlight = Math.max(maxInFlight, inFlight);
        CompletableFuture<Boolean> reply = new CompletableFuture<>();
        Runnable completion = () -> {
            inFlight--;
            reply.complete(outcome.get());
        };
        if (repliesImmediately) {
            completion.run();
        } else {
            pendingReplies.add(completion);
        }
        return reply;
    }

    @Override
    public long retries() {
        return calls * 2;
    }

    @Override
    public void close() {
        closed = true;
    }
}
