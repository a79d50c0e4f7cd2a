package io.murmur.client;

/** The lease of a {@link FencedLock} ended before the lock was released, so another thread may have acquired it. */
public final class LeaseLostException extends IllegalMonitorStateException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given message. */
    public LeaseLostException(String message) {
        super(message);
    }
}
