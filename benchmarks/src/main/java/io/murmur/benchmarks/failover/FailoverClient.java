package io.murmur.benchmarks.failover;

import org.jspecify.annotations.Nullable;

/** A blocking cluster client with its library's default settings. Thread-safe. */
interface FailoverClient extends AutoCloseable {

    @Nullable
    String get(String key);

    void put(String key, String value);

    /** Returns true if the key was absent and the value was stored. */
    boolean putIfAbsent(String key, String value);

    /** Adds one to a counter and returns the new value. */
    long increment(String key);

    @Override
    void close();
}
