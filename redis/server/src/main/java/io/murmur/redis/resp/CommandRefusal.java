package io.murmur.redis.resp;

import io.murmur.model.TaggedValue;

/** Refusal of a command as it was said; the message is the error that is answered, code and all. */
public final class CommandRefusal extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public static final String SYNTAX = "ERR syntax error";
    public static final String NO_INTEGER = "ERR value is not an integer or out of range";
    public static final String WRONG_TYPE = "WRONGTYPE Operation against a key holding the wrong kind of value";
    public static final String NO_FLOAT = "ERR value is not a valid float";

    /**
     * @param error begins with a code, as {@code ERR}
     */
    public CommandRefusal(String error) {
        super(error, null, false, false);
    }

    public static CommandRefusal syntax() {
        return new CommandRefusal(SYNTAX);
    }

    /**
     * Returns a string that a client may store.
     *
     * @throws CommandRefusal when it begins as hashes and lists are stored
     */
    public static byte[] string(byte[] value) {
        if (TaggedValue.isReserved(value)) {
            throw new CommandRefusal("ERR a value that begins as those do that are no strings; put a byte before it");
        }
        return value;
    }

    /** The key holds something else than the command is for. */
    public static CommandRefusal wrongType() {
        return new CommandRefusal(WRONG_TYPE);
    }

    public Reply reply() {
        return new Reply.Failed(String.valueOf(getMessage()));
    }
}
