package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallLimits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Function of a client's {@link AtomicOperation}: what it makes of a key's value, and what the client is told of it. Pure.
 *
 * @param ofCache the cache's own time to live, null when it has none
 */
record ClientOperation(AtomicOperation operation, @Nullable Duration ofCache)
        implements ChangeFunction<ClientOperation.Answer> {

    /** The longest decimal text of a long. */
    private static final int MAX_DIGITS = 20;

    /** What becomes of the operation once it is done. */
    sealed interface Answer {

        /**
         * What the client is told.
         *
         * @param version of the cell that was left, or found; null when there was none
         */
        Result result(@Nullable Version version);

        /** It is as {@link ClientReply.Changed} says, but for the version. */
        record Told(boolean applied, byte @Nullable [] value) implements Answer {
            @Override
            public Result result(@Nullable Version version) {
                return new ClientReply.Changed(applied, value, version);
            }
        }

        /** It cannot be done with what the key holds, which is left as it is. */
        record Wrong(String detail) implements Answer {
            @Override
            public Result result(@Nullable Version version) {
                return new ClientReply.Failed(new Failure.BadRequest(detail));
            }
        }
    }

    private static final Answer APPLIED = new Answer.Told(true, null);

    @Override
    public Step<Answer> apply(Cell.@Nullable Live current, long wallMillis) {
        byte[] held = current == null ? null : current.value();
        return switch (operation) {
            case AtomicOperation.PutIfAbsent it ->
                held == null ? put(it.value(), it.timeToLiveMillis(), wallMillis, APPLIED) : refused(held);
            case AtomicOperation.Replace it ->
                held == null ? refused(null) : put(it.value(), it.timeToLiveMillis(), wallMillis, APPLIED);
            case AtomicOperation.CompareAndSet it ->
                Arrays.equals(held, it.expected())
                        ? put(it.value(), it.timeToLiveMillis(), wallMillis, APPLIED)
                        : refused(held);
            case AtomicOperation.CompareAndRemove it ->
                Arrays.equals(held, it.expected()) ? new Step.Remove<>(APPLIED) : refused(held);
            case AtomicOperation.GetAndPut it ->
                put(it.value(), it.timeToLiveMillis(), wallMillis, new Answer.Told(true, held));
            case AtomicOperation.GetAndRemove ignored ->
                held == null ? new Step.Keep<>(APPLIED) : new Step.Remove<>(new Answer.Told(true, held));
            case AtomicOperation.Increment it -> increment(it, current, wallMillis);
        };
    }

    private static final byte APPLIED_WITHOUT_VALUE = 0;
    private static final byte APPLIED_WITH_VALUE = 1;
    private static final byte REFUSED_WITHOUT_VALUE = 2;
    private static final byte REFUSED_WITH_VALUE = 3;
    private static final byte WRONG = 4;

    /** One byte for the kind of the answer, and behind it the value or the text. */
    @Override
    public byte @Nullable [] kept(Answer answer) {
        return switch (answer) {
            case Answer.Wrong wrong -> kept(WRONG, wrong.detail().getBytes(StandardCharsets.UTF_8));
            case Answer.Told told -> {
                byte[] value = told.value();
                yield value == null
                        ? kept(told.applied() ? APPLIED_WITHOUT_VALUE : REFUSED_WITHOUT_VALUE, new byte[0])
                        : kept(told.applied() ? APPLIED_WITH_VALUE : REFUSED_WITH_VALUE, value);
            }
        };
    }

    private static byte[] kept(byte kind, byte[] rest) {
        byte[] all = new byte[1 + rest.length];
        all[0] = kind;
        System.arraycopy(rest, 0, all, 1, rest.length);
        return all;
    }

    @Override
    public Answer recalled(byte @Nullable [] kept) {
        if (kept == null || kept.length == 0) {
            return APPLIED;
        }
        byte[] rest = Arrays.copyOfRange(kept, 1, kept.length);
        return switch (kept[0]) {
            case APPLIED_WITH_VALUE -> new Answer.Told(true, rest);
            case REFUSED_WITHOUT_VALUE -> new Answer.Told(false, null);
            case REFUSED_WITH_VALUE -> new Answer.Told(false, rest);
            case WRONG -> new Answer.Wrong(new String(rest, StandardCharsets.UTF_8));
            default -> APPLIED;
        };
    }

    private Step<Answer> increment(AtomicOperation.Increment it, Cell.@Nullable Live current, long wallMillis) {
        Long number = current == null ? Long.valueOf(0) : number(current.value());
        if (number == null) {
            return wrong("the value is not an integer or out of range");
        }
        long sum = number + it.delta();
        // The sum has overflowed when its sign is that of neither.
        if (((number ^ sum) & (it.delta() ^ sum)) < 0) {
            return wrong("the increment would overflow");
        }
        byte[] text = Long.toString(sum).getBytes(StandardCharsets.US_ASCII);
        long expiresAtMillis = current == null
                ? CallLimits.expiry(it.timeToLiveMillis(), ofCache, wallMillis)
                : current.expiresAtMillis();
        return new Step.Put<>(text, expiresAtMillis, new Answer.Told(true, text));
    }

    /** The number a value is the decimal text of, as {@link Long#toString(long)} has it; null when it is none. */
    private static @Nullable Long number(byte[] value) {
        if (value.length > MAX_DIGITS) {
            return null;
        }
        String text = new String(value, StandardCharsets.ISO_8859_1);
        try {
            long number = Long.parseLong(text);
            return Long.toString(number).equals(text) ? number : null;
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private Step<Answer> put(byte[] value, long timeToLiveMillis, long wallMillis, Answer answer) {
        return new Step.Put<>(value, CallLimits.expiry(timeToLiveMillis, ofCache, wallMillis), answer);
    }

    private static Step<Answer> refused(byte @Nullable [] held) {
        return new Step.Keep<>(new Answer.Told(false, held));
    }

    private static Step<Answer> wrong(String detail) {
        return new Step.Keep<>(new Answer.Wrong(detail));
    }
}
