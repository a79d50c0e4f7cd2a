package io.murmur.client;

import org.jspecify.annotations.Nullable;

/** A codec cannot decode a stored key, value, element or message. The cause is the codec's exception. */
public final class UndecodableValueException extends InvalidRequestException {

    private static final long serialVersionUID = 1L;

    /** Creates an exception. Its effect is unknown if the value is the result of a change that was applied. */
    public UndecodableValueException(String message, Effect effect, @Nullable Throwable cause) {
        super(message, effect);
        initCause(cause);
    }
}
