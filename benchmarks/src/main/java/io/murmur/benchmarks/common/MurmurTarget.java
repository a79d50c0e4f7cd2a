package io.murmur.benchmarks.common;

import io.murmur.benchmarks.driver.Target;
import io.murmur.client.AsyncCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** Sends the benchmark load to Murmur through the Java client. */
public final class MurmurTarget implements Target {

    private final MurmurClient client;
    private final AsyncCache<byte[], byte[]> cache;
    private final RequestOptions reads;
    private final RequestOptions writes;
    private volatile int valueBytes;

    /** Takes ownership of {@code client}, and closes it in {@link #close}. */
    public MurmurTarget(MurmurClient client, RequestOptions reads, RequestOptions writes) {
        this.client = client;
        this.cache = client.cache("default", Codec.bytes(), Codec.bytes()).async();
        this.reads = reads;
        this.writes = writes;
    }

    @Override
    public void expect(int bytes) {
        valueBytes = bytes;
    }

    @Override
    public CompletionStage<Boolean> get(byte[] key) {
        return cache.get(key, reads).thenApply(value -> value.isPresent() && value.get().length == valueBytes);
    }

    @Override
    public CompletionStage<?> put(byte[] key, byte[] value) {
        return cache.put(key, value, writes);
    }

    @Override
    public CompletionStage<?> increment(byte[] key) {
        return cache.increment(key, 1);
    }

    @Override
    public long retries() {
        return client.retryCount();
    }

    @Override
    public String kind(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return cause instanceof MurmurException named
                ? named.getClass().getSimpleName() + ", effect " + named.effect()
                : cause.toString();
    }

    @Override
    public void close() {
        client.close();
    }
}
