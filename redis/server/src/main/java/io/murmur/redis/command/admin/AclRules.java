package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandRights;
import io.murmur.redis.command.Commands;
import io.murmur.redis.session.Command;
import io.murmur.security.Right;
import io.murmur.security.User;

/**
 * Rights of a user in the words of Redis' access lists.
 *
 * @param keys that may be read and written
 * @param commands that may be run
 */
record AclRules(String keys, String commands) {

    /** Whoever may use the port may use all channels. */
    static final String CHANNELS = "&*";

    static final AclRules EVERYTHING = new AclRules("~*", "+@all");

    /**
     * Returns what a user may do with a cache.
     *
     * @param cache {@link User#ANY_CACHE} for what he may do with each
     */
    static AclRules of(User user, String cache, Commands all) {
        if (user.may(Right.ADMIN, User.ANY_CACHE)) {
            return EVERYTHING;
        }
        StringBuilder permitted = new StringBuilder("+@all -@admin");
        StringBuilder forbidden = new StringBuilder();
        for (Command command : all.allWithSubcommands()) {
            if (command.holdsOthersAlone()) {
                continue;
            }
            boolean isPermitted = CommandRights.refusal(command, user, cache) == null;
            boolean isOfAdmins = CommandCategories.of(command, all).contains("@admin");
            if (isPermitted && isOfAdmins) {
                permitted.append(" +").append(command.name());
            } else if (!isPermitted && !isOfAdmins && !command.keys().areAny()) {
                // Of those with keys the rule for keys says it.
                forbidden.append(" -").append(command.name());
            }
        }
        return new AclRules(
                keys(user.may(Right.READ, cache), user.may(Right.WRITE, cache)),
                permitted.append(forbidden).toString());
    }

    private static String keys(boolean mayRead, boolean mayWrite) {
        if (mayRead && mayWrite) {
            return "~*";
        }
        return mayRead ? "%R~*" : mayWrite ? "%W~*" : "";
    }

    /** In one line, as in a file of Redis. */
    String text() {
        return (keys.isEmpty() ? "resetkeys" : keys) + " " + CHANNELS + " " + commands;
    }
}
