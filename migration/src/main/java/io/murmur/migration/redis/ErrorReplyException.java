package io.murmur.migration.redis;

import io.murmur.migration.data.MigrationException;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import redis.clients.jedis.HostAndPort;

/** An error reply of a server. The message is the reply, which starts with its code, such as {@code ERR}. */
public final class ErrorReplyException extends IOException {

    private static final Pattern DENIED_COMMAND = Pattern.compile("run the '([^']+)' command");

    public ErrorReplyException(String reply) {
        super(reply);
    }

    /** Returns whether the reply has one of these codes. */
    public boolean hasCode(String... codes) {
        return List.of(codes).contains(String.valueOf(getMessage()).split(" ", 2)[0]);
    }

    /** Returns whether the server lacks the database that was selected. */
    public boolean isMissingDatabase() {
        String reply = String.valueOf(getMessage());
        return reply.startsWith("ERR DB index is out of range") || reply.startsWith("ERR SELECT is not allowed");
    }

    /** Returns whether the server lacks the command, as a managed service does for those that it has removed. */
    public boolean isUnknownCommand() {
        String reply = String.valueOf(getMessage());
        return reply.startsWith("ERR unknown command") || reply.startsWith("ERR unknown subcommand");
    }

    /**
     * Returns an exception that names the Redis server that sent this reply. If a password, a permission or a command
     * is missing, it is a {@link MigrationException} that says what to add.
     */
    public IOException explain(HostAndPort server) {
        String reply = String.valueOf(getMessage());
        String message = server + " replied '" + reply.strip() + "'";
        if (hasCode("NOAUTH")) {
            return new MigrationException(message + ". Give its password");
        }
        if (isUnknownCommand()) {
            return new MigrationException(message + ". A migration needs this command");
        }
        if (hasCode("CROSSSLOT")) {
            return new MigrationException(message
                    + ". It has several shards but does not report a Cluster, so it can only be read, with --scan");
        }
        if (reply.contains("NOPERM")) {
            Matcher command = DENIED_COMMAND.matcher(reply);
            String rule = command.find() ? "+" + command.group(1) : reply.contains("channel") ? "allchannels" : "~*";
            return new MigrationException(message + ". Add the rule " + rule + " to the user with ACL SETUSER");
        }
        return new IOException(message, this);
    }
}
