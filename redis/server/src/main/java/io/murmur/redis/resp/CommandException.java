package io.murmur.redis.resp;

/** Thrown to fail a command with an error reply. The message is the complete error text, including the code. */
public final class CommandException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public static final String SYNTAX = "ERR syntax error";
    public static final String NOT_AN_INTEGER = "ERR value is not an integer or out of range";
    public static final String WRONG_TYPE = "WRONGTYPE Operation against a key holding the wrong kind of value";
    public static final String NOT_A_FLOAT = "ERR value is not a valid float";

    /** Creates an exception whose text must start with an error code, such as {@code ERR}. */
    public CommandException(String error) {
        super(error, null, false, false);
    }

    public static CommandException syntax() {
        return new CommandException(SYNTAX);
    }

    /** Returns the error for a key that holds the wrong data type. */
    public static CommandException wrongType() {
        return new CommandException(WRONG_TYPE);
    }

    public Reply reply() {
        return new Reply.Failed(String.valueOf(getMessage()));
    }
}
