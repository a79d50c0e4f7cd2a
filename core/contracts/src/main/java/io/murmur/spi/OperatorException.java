package io.murmur.spi;

import java.io.IOException;

/**
 * Signals that a node cannot run until its operator changes its settings, its files or its release, so that a restart
 * would not help. Has no stack trace, because the message explains the error.
 */
public final class OperatorException extends IOException {

    private static final long serialVersionUID = 1L;

    public OperatorException(String message) {
        super(message);
        setStackTrace(new StackTraceElement[0]);
    }
}
