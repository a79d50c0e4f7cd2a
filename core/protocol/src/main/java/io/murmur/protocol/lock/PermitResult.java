package io.murmur.protocol.lock;

import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * The result of an operation on a lock, semaphore or rate limiter. It is sent as a {@link ClientReply.Changed}.
 *
 * @param value the fencing token of a lease, or the nanoseconds until a limiter's permits are available
 */
public record PermitResult(boolean isGranted, long value) {
    public static final PermitResult REJECTED = new PermitResult(false, 0);

    public static PermitResult of(ClientReply.Changed reply) {
        return new PermitResult(
                reply.applied(),
                ByteBuffer.wrap(Objects.requireNonNull(reply.value()).bytes()).getLong());
    }

    public ClientReply.Changed toReply() {
        return new ClientReply.Changed(
                isGranted,
                TypedValue.string(ByteBuffer.allocate(Long.BYTES).putLong(value).array()),
                null);
    }
}
