package io.murmur.testing.redis;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Adapts a Redis client library for {@link ClientContract}. Methods throw the library's own exceptions. */
interface RedisClientAdapter extends AutoCloseable {

    void set(String key, String value);

    @Nullable
    String get(String key);

    /** Runs {@code SET NX}. */
    boolean setIfAbsent(String key, String value);

    /** Runs {@code SET XX}. */
    boolean setIfPresent(String key, String value);

    /** Sets the key and returns its previous value, or null if it was absent. */
    @Nullable
    String getAndSet(String key, String value);

    /** Runs {@code SET PX}. */
    void set(String key, String value, Duration ttl);

    boolean expire(String key, Duration ttl);

    boolean persist(String key);

    /** Runs {@code PTTL}. */
    long ttlMillis(String key);

    long append(String key, String value);

    long increment(String key);

    void setAll(Map<String, String> values);

    /** Returns the values in key order, with null for absent keys. */
    List<@Nullable String> getAll(List<String> keys);

    long delete(String... keys);

    /** Returns all keys that {@code SCAN MATCH} finds on the nodes that the client uses, with any duplicates. */
    List<String> scan(String pattern);

    /** Runs {@code KEYS} on the nodes that the client uses. */
    List<String> keys(String pattern);

    /** Runs {@code DBSIZE} on the nodes that the client uses. */
    long size();

    void flushAll();

    /** Sends an arbitrary command with one key, to test its error reply. */
    void command(String name, String key);

    /** Returns {@code CLIENT INFO} for one of the client's connections. */
    String clientInfo();

    /** Returns the client's {@code host:port} for each slot, or an empty list for a standalone client. */
    default List<String> slotOwners() {
        return List.of();
    }

    @Override
    void close();
}
