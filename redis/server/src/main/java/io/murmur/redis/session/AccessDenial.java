package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.security.User;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * The reason why a user may not run a command, with the error texts of Redis.
 *
 * @param target the key or channel, or an empty string
 * @param explanation the reply of {@code ACL DRYRUN}
 */
public record AccessDenial(Reason reason, String command, String cache, String target, String explanation) {

    /** The kind of permission that is missing. */
    public enum Reason {
        COMMAND("execute the command or subcommand"),
        KEY("touch the specified keys"),
        CHANNEL("access one of the channels used as arguments");

        private final String action;

        Reason(String action) {
            this.action = action;
        }

        /** Returns the name in {@code ACL LOG}. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Creates the denial of a command, whatever its keys and channels are. */
    public static AccessDenial ofCommand(String command, String cache, String explanation) {
        return new AccessDenial(Reason.COMMAND, command, cache, "", explanation);
    }

    /** Creates the denial of a key or a channel. A long name is truncated. */
    public static AccessDenial of(Reason reason, String command, String cache, User user, byte[] name) {
        String text =
                new String(name, 0, Math.min(name.length, CommandRequest.MAX_ECHOED_BYTES), StandardCharsets.UTF_8);
        return new AccessDenial(
                reason,
                command,
                cache,
                text,
                "User " + user.name() + " has no permissions to access the '" + text + "' " + reason.text());
    }

    /** Returns the error for a command that the client has sent. */
    public String error() {
        return "NOPERM " + summary();
    }

    /** Returns the error for a command that a script has issued. */
    public String errorInScript() {
        return "ERR ACL failure in script: " + summary();
    }

    /** Returns the error for a command that was still permitted when it was queued. */
    String errorInTransaction() {
        return "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This"
                + " command is no longer allowed for the following reason: no permission to " + reason.action;
    }

    private String summary() {
        return reason == Reason.COMMAND ? explanation : "No permissions to access a " + reason.text();
    }
}
