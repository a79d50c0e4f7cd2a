package io.murmur.redis.command.data;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Pure functions that implement the effect of the string commands on a value. */
final class StringUpdates {

    static final String TOO_LONG = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
    static final String WOULD_OVERFLOW = "ERR increment or decrement would overflow";
    static final String NAN_OR_INFINITY = "ERR increment would produce NaN or Infinity";

    private static final byte[] EMPTY = {};

    private StringUpdates() {}

    /**
     * Returns a cell's string value, or an empty array if the key is absent.
     *
     * @throws CommandException if the value is not a string
     */
    static byte[] bytes(Cell.@Nullable Live current) {
        if (current == null) {
            return EMPTY;
        }
        if (!current.value().isString()) {
            throw CommandException.wrongType();
        }
        return current.bytes();
    }

    /**
     * Returns the GET reply for a cell.
     *
     * @throws CommandException if the value is not a string
     */
    static Reply bulk(Cell.@Nullable Live current) {
        return current == null ? Reply.NIL : new Reply.Bulk(bytes(current));
    }

    /** Returns the MGET reply for a cell, which is nil if the value is not a string. */
    static Reply bulkOrNil(Cell.@Nullable Live current) {
        return isStringOrAbsent(current) ? bulk(current) : Reply.NIL;
    }

    static boolean isStringOrAbsent(Cell.@Nullable Live current) {
        return current == null || current.value().isString();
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
            byte[] value, Expiry lifetime, Condition condition, Reply successReply, Reply failureReply) {
        return (current, now) -> condition.isMetBy(current)
                ? put(TypedValue.string(value), lifetime.expiresAtMillis(current, now), now, successReply)
                : new Update.Keep<>(failureReply);
    }

    /** Returns a function like {@link #set} that replies with the previous value. */
    static UpdateFunction<Reply> getAndSet(byte[] value, Expiry lifetime, Condition condition) {
        return (current, now) -> condition.isMetBy(current)
                ? put(TypedValue.string(value), lifetime.expiresAtMillis(current, now), now, bulk(current))
                : new Update.Keep<>(bulk(current));
    }

    static UpdateFunction<Reply> getAndDelete() {
        return (current, now) -> current == null ? new Update.Keep<>(Reply.NIL) : new Update.Remove<>(bulk(current));
    }

    static UpdateFunction<Reply> getAndExpire(Expiry lifetime) {
        return (current, now) -> {
            if (current == null) {
                return new Update.Keep<>(Reply.NIL);
            }
            long expiresAt = lifetime.expiresAtMillis(current, now);
            return expiresAt == Cell.NEVER && current.expiresAtMillis() == Cell.NEVER
                    ? new Update.Keep<>(bulk(current))
                    : put(current.value(), expiresAt, now, bulk(current));
        };
    }

    /**
     * Returns the function for APPEND.
     *
     * @param defaultExpiry the lifetime of a newly created key
     * @param maxBytes the maximum size of a value
     */
    static UpdateFunction<Reply> append(byte[] tail, Expiry defaultExpiry, int maxBytes) {
        return (current, now) -> {
            byte[] head = bytes(current);
            if ((long) head.length + tail.length > maxBytes) {
                return new Update.Keep<>(Reply.error(TOO_LONG));
            }
            Reply length = Reply.number(head.length + tail.length);
            if (current != null && tail.length == 0) {
                return new Update.Keep<>(length);
            }
            byte[] joined = Arrays.copyOf(head, head.length + tail.length);
            System.arraycopy(tail, 0, joined, head.length, tail.length);
            return putKeepingTtl(current, now, defaultExpiry, joined, length);
        };
    }

    /**
     * Returns the function for SETRANGE.
     *
     * @param offset a non-negative byte offset
     * @param defaultExpiry the lifetime of a newly created key
     */
    static UpdateFunction<Reply> setRange(long offset, byte[] part, Expiry defaultExpiry, int maxBytes) {
        return (current, now) -> {
            byte[] previous = bytes(current);
            if (part.length == 0) {
                return new Update.Keep<>(Reply.number(previous.length));
            }
            if (offset > maxBytes - part.length) {
                return new Update.Keep<>(Reply.error(TOO_LONG));
            }
            byte[] next = Arrays.copyOf(previous, Math.max(previous.length, (int) offset + part.length));
            System.arraycopy(part, 0, next, (int) offset, part.length);
            return putKeepingTtl(current, now, defaultExpiry, next, Reply.number(next.length));
        };
    }

    static UpdateFunction<Reply> increment(long delta, Expiry defaultExpiry) {
        return (current, now) -> {
            long previous =
                    current == null ? 0 : CommandRequest.integer(bytes(current), CommandException.NOT_AN_INTEGER);
            if (delta > 0 ? previous > Long.MAX_VALUE - delta : previous < Long.MIN_VALUE - delta) {
                throw new CommandException(WOULD_OVERFLOW);
            }
            long next = previous + delta;
            return putKeepingTtl(current, now, defaultExpiry, digits(next), Reply.number(next));
        };
    }

    static UpdateFunction<Reply> increment(LongDouble delta, Expiry defaultExpiry) {
        return (current, now) -> {
            LongDouble previous = current == null ? LongDouble.ZERO : LongDouble.parse(bytes(current));
            if (previous == null) {
                throw new CommandException(CommandException.NOT_A_FLOAT);
            }
            LongDouble sum = previous.plus(delta);
            if (sum == null) {
                throw new CommandException(NAN_OR_INFINITY);
            }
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
                TypedValue.string(next), new Expiry.KeepTtl(defaultExpiry).expiresAtMillis(current, now), reply);
    }

    /** Returns the bytes in an inclusive range. Negative indexes count from the end. */
    static byte[] range(byte[] bytes, long start, long end) {
        if (start < 0 && end < 0 && start > end) {
            return EMPTY;
        }
        long first = Math.max(0, start < 0 ? start + bytes.length : start);
        long last = Math.min(bytes.length - 1L, Math.max(0, end < 0 ? end + bytes.length : end));
        return first > last ? EMPTY : Arrays.copyOfRange(bytes, (int) first, (int) last + 1);
    }
}
