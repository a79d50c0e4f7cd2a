package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandPermissions;
import io.murmur.redis.command.Commands;
import io.murmur.redis.session.Command;
import io.murmur.security.Permission;
import io.murmur.security.User;

/**
 * A user's permissions in Redis ACL syntax.
 *
 * @param keys the rule for key access
 * @param commands the rules for commands
 */
record AclRules(String keys, String commands) {

    /** Every authenticated user may access all channels. */
    static final String CHANNELS = "&*";

    static final AclRules EVERYTHING = new AclRules("~*", "+@all");

    /**
     * Returns the rules that describe a user's permissions on a cache.
     *
     * @param cache the cache name, or {@link User#ANY_CACHE} for permissions that apply to all caches
     */
    static AclRules of(User user, String cache, Commands all) {
        if (user.hasPermission(Permission.ADMIN, User.ANY_CACHE)) {
            return EVERYTHING;
        }
        StringBuilder permitted = new StringBuilder("+@all -@admin");
        StringBuilder forbidden = new StringBuilder();
        for (Command command : all.allWithSubcommands()) {
            if (command.requiresSubcommand()) {
                continue;
            }
            boolean isPermitted = CommandPermissions.denialMessage(command, user, cache) == null;
            boolean isAdminCommand = CommandCategories.of(command, all).contains("@admin");
            if (isPermitted && isAdminCommand) {
                permitted.append(" +").append(command.name());
            } else if (!isPermitted && !isAdminCommand && !command.keys().hasKeys()) {
                // Commands with keys are already covered by the key rule.
                forbidden.append(" -").append(command.name());
            }
        }
        return new AclRules(
                keys(user.hasPermission(Permission.READ, cache), user.hasPermission(Permission.WRITE, cache)),
                permitted.append(forbidden).toString());
    }

    private static String keys(boolean mayRead, boolean mayWrite) {
        if (mayRead && mayWrite) {
            return "~*";
        }
        return mayRead ? "%R~*" : mayWrite ? "%W~*" : "";
    }

    /** Formats the rules as one line of a Redis ACL file. */
    String text() {
        return (keys.isEmpty() ? "resetkeys" : keys) + " " + CHANNELS + " " + commands;
    }
}
