package io.murmur.redis.resp;

/**
 * Thrown when input is not valid RESP. The client receives the message after {@code ERR Protocol error:} and is then
 * disconnected.
 */
public final class ProtocolException extends Exception {

    ProtocolException(String message) {
        super(message, null, false, false);
    }

    public Reply reply() {
        return new Reply.Failed("ERR Protocol error: " + getMessage());
    }
}
