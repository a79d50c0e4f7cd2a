package io.murmur.protocol.lock;

import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * The result of an operation on a lock, semaphore or rate limiter. It is sent as a {@link ClientReply.Changed}.
 *
 * @param value the fencing token of a lease, the nanoseconds until a limiter's permits are available, or the period
 *     of a rate in nanoseconds
 * @param permits the permits per period of a rate, or those that a limiter has left; otherwise 0
 */
public record PermitResult(boolean isGranted, long value, int permits) {
    public static final PermitResult REJECTED = new PermitResult(false, 0);

    public PermitResult(boolean isGranted, long value) {
        this(isGranted, value, 0);
    }

    public static PermitResult of(ClientReply.Changed reply) {
        ByteBuffer in = ByteBuffer.wrap(Objects.requireNonNull(reply.value()).bytes());
        return new PermitResult(reply.applied(), in.getLong(), in.hasRemaining() ? in.getInt() : 0);
    }

    public ClientReply.Changed toReply() {
        ByteBuffer out = permits == 0
                ? ByteBuffer.allocate(Long.BYTES).putLong(value)
                : ByteBuffer.allocate(Long.BYTES + Integer.BYTES).putLong(value).putInt(permits);
        return new ClientReply.Changed(isGranted, TypedValue.string(out.array()), null);
    }
}
