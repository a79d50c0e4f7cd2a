package io.murmur.node.http;

/** A streaming response body that stays open until either side closes it. Thread-safe. */
public interface ResponseStream {

    /**
     * Sends UTF-8 text without blocking, in order per calling thread. Disconnects the client if too much data is
     * unread. Does nothing after the stream is closed.
     */
    void send(String text);

    /**
     * Sends text of any length. The caller applies backpressure by waiting for the callback.
     *
     * @param callback runs on the HTTP event loop once the text is written; does not run if the stream closes first
     */
    void send(String text, Runnable callback);

    /** Registers a close callback. It runs on the HTTP event loop, or immediately if the stream is already closed. */
    void onClose(Runnable callback);

    boolean isOpen();

    /** Ends the response after all pending data is written. */
    void close();
}
