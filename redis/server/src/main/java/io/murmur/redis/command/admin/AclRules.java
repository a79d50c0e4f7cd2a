package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandPermissions;
import io.murmur.redis.command.Commands;
import io.murmur.redis.session.Command;
import io.murmur.security.KeyRule;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A user's permissions in Redis ACL syntax.
 *
 * @param keys the rules for keys
 * @param channels the rules for channels
 * @param commands the rules for commands
 */
record AclRules(String keys, String channels, String commands) {

    static final AclRules EVERYTHING = new AclRules("~*", "&*", "+@all");

    /**
     * Returns the rules that describe a user's permissions on a cache.
     *
     * @param cache the cache name, or {@link User#ANY_CACHE} for permissions that apply to all caches
     */
    static AclRules of(User user, String cache, Commands all) {
        if (user.hasPermission(Permission.ADMIN, User.ANY_CACHE)) {
            return new AclRules(EVERYTHING.keys(), user.channels().text(), EVERYTHING.commands());
        }
        StringBuilder permitted = new StringBuilder("+@all -@admin");
        StringBuilder forbidden = new StringBuilder();
        for (Command command : all.allWithSubcommands()) {
            if (command.requiresSubcommand()) {
                continue;
            }
            boolean isPermitted = CommandPermissions.denialMessage(command, user, cache) == null;
            boolean isAdminCommand = CommandCategories.of(command).contains("@admin");
            if (isPermitted && isAdminCommand) {
                permitted.append(" +").append(command.name());
            } else if (!isPermitted && !isAdminCommand && !command.keys().hasKeys()) {
                // Commands with keys are already covered by the key rule.
                forbidden.append(" -").append(command.name());
            }
        }
        return new AclRules(
                keys(user, cache),
                user.channels().text(),
                permitted.append(forbidden).toString());
    }

    /** Adds the permissions on the whole cache to each key rule, because Redis does not combine different rules. */
    private static String keys(User user, String cache) {
        Set<Permission> onAllKeys = Stream.of(Permission.READ, Permission.WRITE)
                .filter(permission -> user.hasPermission(permission, cache))
                .collect(Collectors.toSet());
        KeyRule allKeys = new KeyRule("*", onAllKeys);
        Stream<KeyRule> further = user.keyRules().forCache(cache).stream()
                .filter(rule -> !onAllKeys.containsAll(rule.permissions()))
                .map(rule -> rule.plus(allKeys));
        return Stream.concat(onAllKeys.isEmpty() ? Stream.empty() : Stream.of(allKeys), further)
                .map(KeyRule::text)
                .collect(Collectors.joining(" "));
    }

    /** Formats the rules as one line of a Redis ACL file. */
    String text() {
        String channelRules = channels.equals(EVERYTHING.channels()) ? channels : ("resetchannels " + channels).strip();
        return (keys.isEmpty() ? "resetkeys" : keys) + " " + channelRules + " " + commands;
    }
}
