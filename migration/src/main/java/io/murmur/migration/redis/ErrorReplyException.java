package io.murmur.migration.redis;

import java.io.IOException;
import java.util.List;

/** An error reply of a server. The message is the reply, which starts with its code, such as {@code ERR}. */
public final class ErrorReplyException extends IOException {
    private static final long serialVersionUID = 1;

    public ErrorReplyException(String reply) {
        super(reply);
    }

    /** Returns whether the reply has one of these codes. */
    public boolean hasCode(String... codes) {
        return List.of(codes).contains(String.valueOf(getMessage()).split(" ", 2)[0]);
    }
}
