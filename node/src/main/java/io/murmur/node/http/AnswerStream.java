package io.murmur.node.http;

/** The body of an answer that goes on until either side ends it. From any thread. */
public interface AnswerStream {

    /**
     * Sends text in UTF-8, in the order of the calls of one thread. Never blocks: whoever does not read what waits for it is dropped. Without
     * effect once it is closed.
     */
    void send(String text);

    /**
     * Sends text of any length, for a sender that waits for the reader.
     *
     * @param then run on the HTTP loop once the text has left; never when this is closed before
     */
    void send(String text, Runnable then);

    /** Runs when it is closed by whichever side: on the HTTP loop, or at once here when it is closed already. */
    void onClose(Runnable then);

    boolean isOpen();

    /** Ends the body when what was sent has left. */
    void close();
}
