package io.murmur.redis.resp;

/** Error texts for authentication and session state. They match Redis exactly, because clients parse them. */
public final class SessionErrors {

    public static final String NO_AUTH = "NOAUTH Authentication required.";

    public static final String WRONG_PASS = "WRONGPASS invalid username-password pair or user is disabled.";

    public static final String HELLO_NO_AUTH =
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user>"
                    + " <pass> option can be used to authenticate the client"
                    + " and select the RESP protocol version at the"
                    + " same time";

    public static final String NO_PASSWORD =
            "ERR AUTH <password> called without any password configured for the default user. Are you sure your"
                    + " configuration is correct?";

    /** The reply to a blocked command that another client aborted with {@code CLIENT UNBLOCK}. */
    public static final String UNBLOCKED = "UNBLOCKED client unblocked via CLIENT UNBLOCK";

    /** The error for a large reply that does not fit into the node's memory for unread replies. */
    public static final String REPLY_BUDGET_EXCEEDED =
            "TRYAGAIN overloaded: too many large replies are waiting to be read; the command had no effect";

    private SessionErrors() {}
}
