package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.DataType;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallLimits;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Implements a client's {@link AtomicOperation} as a pure function from the current value to the new value and the
 * reply.
 *
 * @param defaultTtl the cache's default TTL, or null if it has none
 * @param tags the tags of the request
 */
public record ClientOperation(
        AtomicOperation operation, @Nullable Duration defaultTtl, List<TagGeneration> tags)
        implements UpdateFunction<ClientOperation.OperationOutcome> {

    /** Maximum length of a {@code long} in decimal, including the sign. */
    private static final int MAX_DIGITS = 20;

    /** The outcome of the operation. */
    public sealed interface OperationOutcome {

        /**
         * Returns the result to send to the client.
         *
         * @param version the version of the cell that was written or read, or null if the key had none
         */
        Result result(@Nullable Version version);

        /** The fields of {@link ClientReply.Changed}, except for the version. */
        record Completed(boolean applied, @Nullable TypedValue value) implements OperationOutcome {
            @Override
            public Result result(@Nullable Version version) {
                return new ClientReply.Changed(applied, value, version);
            }
        }

        /** The operation is invalid for the current value, which stays unchanged. */
        record Invalid(String detail) implements OperationOutcome {
            @Override
            public Result result(@Nullable Version version) {
                return new ClientReply.Failed(new Failure.BadRequest(detail));
            }
        }
    }

    private static final OperationOutcome APPLIED = new OperationOutcome.Completed(true, null);

    @Override
    public Update<OperationOutcome> apply(Cell.@Nullable Live current, long wallMillis) {
        Update<OperationOutcome> step = applyOperation(current, wallMillis);
        if (tags.isEmpty() || !(step instanceof Update.Put<OperationOutcome> put)) {
            return step;
        }
        if (put.value().isPagedString()) {
            return invalid("a string that is stored in pages cannot get tags; write it again with its tags");
        }
        return put.value().isCollection() ? invalid(TagEnvelope.COLLECTION_REJECTION.detail()) : step;
    }

    private Update<OperationOutcome> applyOperation(Cell.@Nullable Live current, long wallMillis) {
        TypedValue currentValue = current == null ? null : current.value();
        // A placeholder can be compared and returned, which load leases rely on, but it has no value or TTL to update.
        Cell.Live entry = current == null || current.value().isPlaceholder() ? null : current;
        return switch (operation) {
            case AtomicOperation.PermitOperation it ->
                throw new IllegalStateException("not an operation on a value: " + it);
            case AtomicOperation.PutIfAbsent it ->
                currentValue == null
                        ? put(it.value(), it.timeToLiveMillis(), entry, wallMillis, APPLIED)
                        : notApplied(currentValue);
            case AtomicOperation.Replace it ->
                entry == null ? notApplied(null) : put(it.value(), it.timeToLiveMillis(), entry, wallMillis, APPLIED);
            case AtomicOperation.CompareAndSet it ->
                it.expected().equals(currentValue)
                        ? put(it.value(), it.timeToLiveMillis(), entry, wallMillis, APPLIED)
                        : notApplied(currentValue);
            case AtomicOperation.CompareAndRemove it ->
                it.expected().equals(currentValue) ? new Update.Remove<>(APPLIED) : notApplied(currentValue);
            case AtomicOperation.GetAndPut it ->
                put(
                        it.value(),
                        it.timeToLiveMillis(),
                        entry,
                        wallMillis,
                        new OperationOutcome.Completed(true, currentValue));
            case AtomicOperation.GetAndRemove ignored ->
                currentValue == null
                        ? new Update.Keep<>(APPLIED)
                        : new Update.Remove<>(new OperationOutcome.Completed(true, currentValue));
            case AtomicOperation.Expire it -> expire(entry, it.timeToLiveMillis(), wallMillis, APPLIED);
            case AtomicOperation.GetAndTouch it ->
                entry != null && entry.value().isCollection()
                        ? invalid(DataType.STRING.mismatch(entry.value()))
                        : expire(
                                entry,
                                it.timeToLiveMillis(),
                                wallMillis,
                                new OperationOutcome.Completed(true, currentValue));
            case AtomicOperation.Increment it -> increment(it.delta(), null, it.timeToLiveMillis(), entry, wallMillis);
            case AtomicOperation.IncrementWithin it ->
                increment(it.delta(), it, it.timeToLiveMillis(), entry, wallMillis);
        };
    }

    /** Returns whether the operation's condition depends on the bytes of the current value. */
    public boolean isComparison() {
        return expectedValue() != null;
    }

    /** Returns the value that a comparison expects, or null for any other operation. */
    public @Nullable TypedValue expectedValue() {
        return switch (operation) {
            case AtomicOperation.CompareAndSet it -> it.expected();
            case AtomicOperation.CompareAndRemove it -> it.expected();
            default -> null;
        };
    }

    /**
     * Returns false if a comparison has found a string that is stored in pages. A caller that can read the pages then
     * submits the operation again.
     */
    @Override
    public boolean isFinal(OperationOutcome outcome) {
        return !(isComparison()
                && outcome instanceof OperationOutcome.Completed completed
                && completed.value() != null
                && completed.value().isPagedString());
    }

    @Override
    public List<TagGeneration> nextTags(List<TagGeneration> current) {
        return tags.isEmpty() ? current : tags;
    }

    private static final byte APPLIED_WITHOUT_VALUE = 0;
    private static final byte APPLIED_WITH_VALUE = 1;
    private static final byte NOT_APPLIED_WITHOUT_VALUE = 2;
    private static final byte NOT_APPLIED_WITH_VALUE = 3;
    private static final byte INVALID = 4;

    private static final int TYPE_BITS = Byte.SIZE - TypedValue.KIND_BITS;

    /** Encodes an outcome as one byte for its type and the value's kind, followed by the value or the error message. */
    @Override
    public byte @Nullable [] encodeResult(OperationOutcome outcome) {
        return switch (outcome) {
            case OperationOutcome.Invalid invalid ->
                encoded(INVALID, TypedValue.string(invalid.detail().getBytes(StandardCharsets.UTF_8)));
            case OperationOutcome.Completed completed -> {
                TypedValue value = completed.value();
                yield value == null || isOmittedFromRetries(value)
                        ? new byte[] {completed.applied() ? APPLIED_WITHOUT_VALUE : NOT_APPLIED_WITHOUT_VALUE}
                        : encoded(completed.applied() ? APPLIED_WITH_VALUE : NOT_APPLIED_WITH_VALUE, value);
            }
        };
    }

    /** Returns whether a result is large and need not be recorded, because the client can repeat the operation. */
    private boolean isOmittedFromRetries(TypedValue value) {
        return operation instanceof AtomicOperation.GetAndTouch
                && 1 + value.length() > PeerReply.MAX_SMALL_RESULT_BYTES;
    }

    private static byte[] encoded(byte type, TypedValue rest) {
        byte[] all = new byte[1 + rest.length()];
        all[0] = (byte) (type | (rest.kindCode() << TYPE_BITS));
        System.arraycopy(rest.bytes(), 0, all, 1, rest.length());
        return all;
    }

    @Override
    public OperationOutcome decodeResult(byte @Nullable [] encoded) {
        if (encoded == null || encoded.length == 0) {
            return APPLIED;
        }
        int first = Byte.toUnsignedInt(encoded[0]);
        TypedValue rest = TypedValue.of(first >>> TYPE_BITS, Arrays.copyOfRange(encoded, 1, encoded.length));
        return switch (first & ((1 << TYPE_BITS) - 1)) {
            case APPLIED_WITH_VALUE -> new OperationOutcome.Completed(true, rest);
            case NOT_APPLIED_WITHOUT_VALUE -> new OperationOutcome.Completed(false, null);
            case NOT_APPLIED_WITH_VALUE -> new OperationOutcome.Completed(false, rest);
            case INVALID -> new OperationOutcome.Invalid(new String(rest.bytes(), StandardCharsets.UTF_8));
            default -> APPLIED;
        };
    }

    private Update<OperationOutcome> expire(
            Cell.@Nullable Live entry, long timeToLiveMillis, long wallMillis, OperationOutcome outcome) {
        if (entry == null) {
            return notApplied(null);
        }
        ExpiringValue next = ExpiringValue.of(entry.value(), expiresAtMillis(timeToLiveMillis, entry, wallMillis));
        return new Update.Put<>(next.value(), next.expiresAtMillis(), outcome);
    }

    private Update<OperationOutcome> increment(
            long delta,
            AtomicOperation.@Nullable IncrementWithin bounds,
            long timeToLiveMillis,
            Cell.@Nullable Live current,
            long wallMillis) {
        if (current != null && current.value().isCollection()) {
            return invalid(DataType.STRING.mismatch(current.value()));
        }
        Long number = current == null ? Long.valueOf(0) : number(current.value());
        if (number == null) {
            return invalid("the value is not an integer or out of range");
        }
        long sum = number + delta;
        // The sum has overflowed if its sign differs from the signs of both operands.
        boolean overflows = ((number ^ sum) & (delta ^ sum)) < 0;
        if (bounds != null && (overflows || sum < bounds.min() || sum > bounds.max())) {
            return notApplied(null);
        }
        if (overflows) {
            return invalid("the increment would overflow");
        }
        TypedValue text = TypedValue.string(Long.toString(sum).getBytes(StandardCharsets.US_ASCII));
        long expiresAtMillis = current == null
                ? CallLimits.expiry(timeToLiveMillis, defaultTtl, wallMillis)
                : current.expiresAtMillis();
        return new Update.Put<>(text, expiresAtMillis, new OperationOutcome.Completed(true, text));
    }

    /** Parses a value in exactly the format of {@link Long#toString(long)}. Returns null for any other value. */
    private static @Nullable Long number(TypedValue value) {
        if (!value.isString() || value.length() > MAX_DIGITS) {
            return null;
        }
        String text = new String(value.bytes(), StandardCharsets.ISO_8859_1);
        try {
            long number = Long.parseLong(text);
            return Long.toString(number).equals(text) ? number : null;
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private Update<OperationOutcome> put(
            TypedValue value,
            long timeToLiveMillis,
            Cell.@Nullable Live previous,
            long wallMillis,
            OperationOutcome outcome) {
        return new Update.Put<>(value, expiresAtMillis(timeToLiveMillis, previous, wallMillis), outcome);
    }

    private long expiresAtMillis(long timeToLiveMillis, Cell.@Nullable Live previous, long wallMillis) {
        if (timeToLiveMillis != AtomicOperation.TTL_KEEP) {
            return CallLimits.expiry(timeToLiveMillis, defaultTtl, wallMillis);
        }
        return previous == null
                ? CallLimits.expiry(ClientRequest.TTL_CACHE_DEFAULT, defaultTtl, wallMillis)
                : ExpiringValue.keyExpiresAtMillis(previous);
    }

    private static Update<OperationOutcome> notApplied(@Nullable TypedValue currentValue) {
        return new Update.Keep<>(new OperationOutcome.Completed(false, currentValue));
    }

    private static Update<OperationOutcome> invalid(String detail) {
        return new Update.Keep<>(new OperationOutcome.Invalid(detail));
    }
}
