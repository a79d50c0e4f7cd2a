package io.murmur.client.internal.result;

import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.UndecodableValueException;
import io.murmur.model.Key;
import io.murmur.model.NameFormat;
import java.util.function.Supplier;

/** Creates the errors about stored data, which name its location but never quote a whole value. */
public final class DataErrors {
    /** A codec's message may quote its input. */
    private static final int MAX_REASON_CHARS = 400;

    private DataErrors() {}

    /**
     * Reports that a codec has failed.
     *
     * @param subject the data within the key, such as "the value"
     */
    public static UndecodableValueException undecodable(Key key, String subject, Exception cause) {
        return new UndecodableValueException("bad request: " + describe(key, subject, cause), Effect.NONE, cause);
    }

    /** Returns the text of {@link #undecodable}, for a log. */
    public static String describe(Key key, String subject, Exception cause) {
        String reason = cause.getMessage() == null ? cause.toString() : cause.getMessage();
        return "cannot decode " + subject + " at " + NameFormat.of(key) + ": "
                + (reason.length() > MAX_REASON_CHARS ? reason.substring(0, MAX_REASON_CHARS) + "..." : reason);
    }

    /** Adds the key to a node's rejection of a request. */
    public static InvalidRequestException at(Key key, InvalidRequestException rejection) {
        return new InvalidRequestException(
                rejection.getMessage() + " (" + NameFormat.of(key) + ")",
                rejection.effect(),
                rejection.trace().orElse(null));
    }

    /** Decodes the result of a change that has been applied, which a failure must not deny. */
    public static <T> T afterChange(Supplier<T> decoder) {
        try {
            return decoder.get();
        } catch (InvalidRequestException e) {
            throw new UndecodableValueException(
                    e.getMessage() + "; the change itself was applied", Effect.UNKNOWN, e.getCause());
        }
    }
}
