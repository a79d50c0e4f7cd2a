package io.murmur.testing.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Adapts a library through its method for arbitrary commands, which routes and splits them like the typed methods. */
abstract class GenericCalls implements RedisClientAdapter {

    /** Sends a command. Returns null, a list for an array, or else an object whose string form is the reply. */
    abstract @Nullable Object call(String... words);

    private @Nullable Object call(String name, Stream<String> arguments) {
        return call(Stream.concat(Stream.of(name), arguments).toArray(String[]::new));
    }

    private static @Nullable String text(@Nullable Object reply) {
        return reply == null ? null : reply.toString();
    }

    private static long number(@Nullable Object reply) {
        return reply instanceof Boolean flag ? (flag ? 1 : 0) : Long.parseLong(String.valueOf(reply));
    }

    private static List<?> list(@Nullable Object reply) {
        return (List<?>) Objects.requireNonNull(reply);
    }

    @Override
    public void set(String key, String value) {
        call("SET", key, value);
    }

    @Override
    public @Nullable String get(String key) {
        return text(call("GET", key));
    }

    @Override
    public boolean setIfAbsent(String key, String value) {
        return call("SET", key, value, "NX") != null;
    }

    @Override
    public boolean setIfPresent(String key, String value) {
        return call("SET", key, value, "XX") != null;
    }

    @Override
    public @Nullable String getAndSet(String key, String value) {
        return text(call("SET", key, value, "GET"));
    }

    @Override
    public void set(String key, String value, Duration ttl) {
        call("SET", key, value, "PX", Long.toString(ttl.toMillis()));
    }

    @Override
    public boolean expire(String key, Duration ttl) {
        return number(call("PEXPIRE", key, Long.toString(ttl.toMillis()))) == 1;
    }

    @Override
    public boolean persist(String key) {
        return number(call("PERSIST", key)) == 1;
    }

    @Override
    public long ttlMillis(String key) {
        return number(call("PTTL", key));
    }

    @Override
    public long append(String key, String value) {
        return number(call("APPEND", key, value));
    }

    @Override
    public long increment(String key) {
        return number(call("INCR", key));
    }

    @Override
    public void setAll(Map<String, String> values) {
        call("MSET", values.entrySet().stream().flatMap(entry -> Stream.of(entry.getKey(), entry.getValue())));
    }

    @Override
    public List<@Nullable String> getAll(List<String> keys) {
        List<@Nullable String> values = new ArrayList<>();
        list(call("MGET", keys.stream())).forEach(value -> values.add(text(value)));
        return values;
    }

    @Override
    public long delete(String... keys) {
        return number(call("DEL", Stream.of(keys)));
    }

    @Override
    public List<String> keys(String pattern) {
        return list(call("KEYS", pattern)).stream().map(String::valueOf).toList();
    }

    @Override
    public long size() {
        return number(call("DBSIZE"));
    }

    @Override
    public void flushAll() {
        call("FLUSHALL");
    }

    @Override
    public void command(String name, String key) {
        call(name, key);
    }
}
