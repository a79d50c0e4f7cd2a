package io.murmur.redis.command.data;

import static io.murmur.model.Checks.checkArgument;
import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.require;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.pubsub.KeyChange;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Pure functions that implement the effect of the string commands on a value. */
final class StringUpdates {

    static final String TOO_LONG = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
    static final String WOULD_OVERFLOW = "ERR increment or decrement would overflow";
    static final String NAN_OR_INFINITY = "ERR increment would produce NaN or Infinity";

    private static final String TOO_LONG_FOR_CELL =
            "ERR string exceeds maximum allowed size: it may have 8 MiB while it has tags";
    private static final String PART_TOO_LONG =
            "ERR APPEND and SETRANGE write at most " + Units.bytes(Keyspace.MAX_VALUE_BYTES) + "; split the command";

    private static final byte[] EMPTY = {};

    private StringUpdates() {}

    /**
     * Returns a cell's flat string, or an empty array if the key is absent. A paged string is empty too, because it is
     * too long for a number or a HyperLogLog; {@link StringKey} reads it.
     *
     * @throws CommandException if the value is not a string
     */
    static byte[] flatBytes(Cell.@Nullable Live current) {
        if (!isStringOrAbsent(current)) {
            throw CommandException.wrongType();
        }
        return current == null || isPaged(current) ? EMPTY : current.bytes();
    }

    /**
     * Returns the GET reply for a cell that holds no paged string.
     *
     * @throws CommandException if the value is not a string
     */
    static Reply flatBulk(Cell.@Nullable Live current) {
        checkArgument(!isPaged(current), "the string is paged");
        return current == null ? Reply.NIL : new Reply.Bulk(flatBytes(current));
    }

    static boolean isStringOrAbsent(Cell.@Nullable Live current) {
        return current == null || current.value().isString() || isPaged(current);
    }

    /** Returns whether a cell holds a paged string. */
    static boolean isPaged(Cell.@Nullable Live current) {
        return current != null && current.value().isPagedString();
    }

    /** Returns a step that stores a value, or that deletes the key if the expiry time has already passed. */
    static <R> Update<R> put(TypedValue value, long expiresAtMillis, long nowMillis, R reply) {
        return expiresAtMillis <= nowMillis
                ? new Update.Remove<>(reply)
                : new Update.Put<>(value, expiresAtMillis, reply);
    }

    /**
     * Returns a function that writes a value if the condition is met.
     *
     * @param successReply the reply if the value is written
     * @param failureReply the reply if the condition is not met
     */
    static UpdateFunction<Reply> set(
            StringKey key, byte[] value, Expiry lifetime, Condition condition, Reply successReply, Reply failureReply) {
        return (current, now) -> condition.isMetBy(current, key)
                ? put(key.encode(value), lifetime.expiresAtMillis(current, now), now, successReply)
                : new Update.Keep<>(failureReply);
    }

    /** Returns a function for MSETEX, whose events report a time in the past as a write followed by an expiry. */
    static UpdateFunction<KeyChange> setThenExpire(StringKey key, byte[] value, Expiry lifetime) {
        return (current, now) -> {
            TypedValue string = key.encode(value);
            long expiresAt = lifetime.expiresAtMillis(current, now);
            KeyChange.Ttl ttl = expiresAt <= now ? KeyChange.Ttl.ELAPSED : KeyChange.Ttl.between(current, expiresAt);
            return put(string, expiresAt, now, KeyChange.written(current, string, ttl, List.of()));
        };
    }

    /** Returns a function like {@link #set} that replies with the previous value. */
    static UpdateFunction<Reply> getAndSet(StringKey key, byte[] value, Expiry lifetime, Condition condition) {
        return (current, now) -> {
            Reply previous = key.bulk(current);
            return set(key, value, lifetime, condition, previous, previous).apply(current, now);
        };
    }

    static UpdateFunction<Reply> getAndDelete(StringKey key) {
        return (current, now) ->
                current == null ? new Update.Keep<>(Reply.NIL) : new Update.Remove<>(key.bulk(current));
    }

    static UpdateFunction<Reply> getAndExpire(StringKey key, Expiry lifetime) {
        return (current, now) -> {
            if (current == null) {
                return new Update.Keep<>(Reply.NIL);
            }
            long expiresAt = lifetime.expiresAtMillis(current, now);
            return expiresAt == Cell.NEVER && current.expiresAtMillis() == Cell.NEVER
                    ? new Update.Keep<>(key.bulk(current))
                    : put(current.value(), expiresAt, now, key.bulk(current));
        };
    }

    /**
     * Returns the length to which commands can extend a string. Its pages are not subject to the limit on the size of
     * a value, unless that was lowered.
     */
    static int maxLength(int maxValueBytes) {
        return maxValueBytes < Limits.VALUE_CEILING_BYTES ? maxValueBytes : Limits.STRING_CEILING_BYTES;
    }

    /**
     * Checks that a string may have {@code length} bytes at a non-negative offset.
     *
     * @throws CommandException if it would become too long
     */
    static void checkLength(StringValue string, long offset, int length, int maxLength) {
        CommandException.check(offset <= maxLength - length, TOO_LONG);
        CommandException.check(offset <= string.maxSize() - length, TOO_LONG_FOR_CELL);
    }

    /** Implements APPEND and SETRANGE, and returns the string's new length. */
    static Reply write(StringValue string, long offset, byte[] part, int maxLength) {
        checkLength(string, offset, part.length, maxLength);
        CommandException.check(part.length <= Keyspace.MAX_VALUE_BYTES, PART_TOO_LONG);
        string.write((int) offset, part);
        return Reply.number(string.size());
    }

    static UpdateFunction<Reply> increment(long delta, Expiry defaultExpiry) {
        return (current, now) -> {
            long previous =
                    current == null ? 0 : CommandRequest.integer(flatBytes(current), CommandException.NOT_AN_INTEGER);
            check(delta > 0 ? previous <= Long.MAX_VALUE - delta : previous >= Long.MIN_VALUE - delta, WOULD_OVERFLOW);
            long next = previous + delta;
            return putKeepingTtl(current, now, defaultExpiry, digits(next), Reply.number(next));
        };
    }

    static UpdateFunction<Reply> increment(LongDouble delta, Expiry defaultExpiry) {
        return (current, now) -> {
            LongDouble previous = require(
                    current == null ? LongDouble.ZERO : LongDouble.parse(flatBytes(current)),
                    CommandException.NOT_A_FLOAT);
            LongDouble sum = require(previous.plus(delta), NAN_OR_INFINITY);
            byte[] next = sum.format();
            return putKeepingTtl(current, now, defaultExpiry, next, new Reply.Bulk(next));
        };
    }

    private static byte[] digits(long number) {
        return Long.toString(number).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns a step that replaces the value and keeps the key's expiry time. */
    static <R> Update<R> putKeepingTtl(
            Cell.@Nullable Live current, long now, Expiry defaultExpiry, byte[] next, R reply) {
        return new Update.Put<>(
                TypedValue.editedString(next), new Expiry.KeepTtl(defaultExpiry).expiresAtMillis(current, now), reply);
    }
}
