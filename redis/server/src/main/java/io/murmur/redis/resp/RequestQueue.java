package io.murmur.redis.resp;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Returns a connection's requests in order, and decodes consecutive small {@code GET}, {@code SET}, {@code INCR} and
 * {@code HSET} commands ahead to prefetch their keys. Key lookups are dominated by CPU cache misses, which overlap
 * when the lookups run in one tight loop.
 *
 * <p>Look-ahead affects only performance. It stops after the first other command, which might change how later input is
 * decoded. A protocol error is reported only after all earlier requests. Not thread-safe.
 */
final class RequestQueue {

    /** Maximum number of keys prefetched at a time. */
    static final int MAX_KEYS = 16;

    /** Maximum size of a key or other argument. Bounds the memory of the look-ahead, except for its last request. */
    static final int MAX_KEY_BYTES = 1024;

    private static final int MAX_ARGUMENTS = 6;

    private final RequestDecoder decoder;
    private final Consumer<List<byte[]>> prefetcher;
    private final Deque<CommandRequest> ahead = new ArrayDeque<>();

    /** A protocol error to throw after the requests that were decoded ahead. */
    private @Nullable ProtocolException malformed;

    /**
     * Creates a queue.
     *
     * @param prefetcher receives the keys of two or more consecutive commands
     */
    RequestQueue(RequestDecoder decoder, Consumer<List<byte[]>> prefetcher) {
        this.decoder = decoder;
        this.prefetcher = prefetcher;
    }

    /** Returns the next request, or null if more input is needed. */
    @Nullable
    CommandRequest next(@Nullable ByteBuf in) throws ProtocolException {
        CommandRequest first = ahead.poll();
        if (first != null) {
            return first;
        }
        if (malformed != null) {
            throw malformed;
        }
        if (in == null) {
            return null;
        }
        CommandRequest request = decoder.next(in);
        if (request != null && in.isReadable() && isPrefetchable(request)) {
            lookAhead(in, request);
        }
        return request;
    }

    private void lookAhead(ByteBuf in, CommandRequest first) {
        List<byte[]> keys = new ArrayList<>(MAX_KEYS);
        keys.add(first.argument(1));
        try {
            while (keys.size() < MAX_KEYS) {
                CommandRequest request = decoder.next(in);
                if (request == null) {
                    break;
                }
                ahead.add(request);
                if (!isPrefetchable(request)) {
                    break;
                }
                keys.add(request.argument(1));
            }
        } catch (ProtocolException e) {
            malformed = e;
        }
        if (keys.size() > 1) {
            prefetcher.accept(keys);
        }
    }

    private static boolean isPrefetchable(CommandRequest request) {
        if (request.size() < 2 || request.size() > MAX_ARGUMENTS) {
            return false;
        }
        for (int index = 1; index < request.size(); index++) {
            if (request.argument(index).length > MAX_KEY_BYTES) {
                return false;
            }
        }
        return request.is(0, "get") || request.is(0, "set") || request.is(0, "incr") || request.is(0, "hset");
    }

    /** Returns whether a decoded request or a protocol error is queued. */
    boolean hasQueued() {
        return !ahead.isEmpty() || malformed != null;
    }

    /** Discards the queued requests and any queued error. */
    void clear() {
        ahead.clear();
        malformed = null;
    }
}
