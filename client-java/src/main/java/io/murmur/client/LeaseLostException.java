package io.murmur.client;

/** The lease of a lock or of permits ended before it was released, so there may have been another holder. */
public final class LeaseLostException extends IllegalMonitorStateException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public LeaseLostException(String message) {
        super(message);
    }
}
