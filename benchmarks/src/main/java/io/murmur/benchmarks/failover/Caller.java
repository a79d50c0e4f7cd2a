package io.murmur.benchmarks.failover;

import org.jspecify.annotations.Nullable;

/** A client of a cluster, as an application has it: with the settings that it has when nobody sets any. Safe from any thread. */
interface Caller extends AutoCloseable {

    @Nullable
    String get(String key);

    void put(String key, String value);

    /** Returns whether there was no value. */
    boolean putIfAbsent(String key, String value);

    /** Adds one to a counter and returns the sum. */
    long increment(String key);

    @Override
    void close();
}
