package io.murmur.redis.command;

import io.murmur.model.CacheSettings;
import io.murmur.model.ring.Caches;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.AccessDenial;
import io.murmur.redis.session.AccessDenial.Reason;
import io.murmur.redis.session.Command;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Determines which cache, keys and channels a command accesses, and checks the user's permissions on them. */
public final class CommandPermissions {

    /** Finds the cache that a key belongs to. */
    public interface CacheLookup {

        /** Returns the cache of {@code key} for a connection that has selected a cache. Thread-safe. */
        CacheSettings cacheOf(CacheSettings selected, byte[] key);
    }

    private CommandPermissions() {}

    /** Returns why the user may not run a request whose arity has been checked, or null if it is permitted. */
    public static @Nullable AccessDenial denial(Command command, CommandRequest request, User user, String cache) {
        String message = denialMessage(command, user, cache);
        if (message != null) {
            return AccessDenial.ofCommand(command.name(), cache, message);
        }
        return command.keys().hasKeys()
                ? keyDenial(command, request, user, cache)
                : channelDenial(command, request, user);
    }

    private static @Nullable AccessDenial keyDenial(Command command, CommandRequest request, User user, String cache) {
        if (user.keyRules().forCache(cache).isEmpty() && !KeyPermissions.isSetWithGet(command, request)) {
            return null;
        }
        List<byte[]> keys = command.keys().of(request);
        for (int index = 0; index < keys.size(); index++) {
            byte[] key = keys.get(index);
            Set<Permission> required = KeyPermissions.required(command, request, index);
            boolean isPermitted = required.isEmpty()
                    ? user.hasPermission(Permission.READ, cache, key)
                            || user.hasPermission(Permission.WRITE, cache, key)
                    : user.hasPermissions(required, cache, key);
            if (!isPermitted) {
                return AccessDenial.of(Reason.KEY, command.name(), cache, user, key);
            }
        }
        return null;
    }

    private static @Nullable AccessDenial channelDenial(Command command, CommandRequest request, User user) {
        byte[] denied = switch (command.name()) {
            case "publish", "spublish" -> firstDenied(List.of(request.argument(1)), user::mayPublish);
            case "subscribe", "ssubscribe" -> firstDenied(request.arguments(1), user.channels()::allowsChannel);
            case "psubscribe" -> firstDenied(request.arguments(1), user.channels()::allowsPattern);
            default -> null;
        };
        return denied == null ? null : AccessDenial.of(Reason.CHANNEL, command.name(), "", user, denied);
    }

    private static byte @Nullable [] firstDenied(List<byte[]> names, Predicate<byte[]> isPermitted) {
        for (byte[] name : names) {
            if (!isPermitted.test(name)) {
                return name;
            }
        }
        return null;
    }

    /** Returns the error message if the user may not run the command on the cache with any arguments, or else null. */
    public static @Nullable String denialMessage(Command command, User user, String cache) {
        if (command.has(Command.Flag.ADMIN) && !user.hasPermission(Permission.ADMIN, User.ANY_CACHE)) {
            return denialMessage(command, user, Permission.ADMIN, User.ANY_CACHE);
        }
        for (Permission permission : command.permissions()) {
            if (!user.hasPermission(permission, cache) && !isLeftToKeyRules(command, user, permission, cache)) {
                return denialMessage(command, user, permission, cache);
            }
        }
        // Function libraries are stored in a separate cache.
        return command.name().startsWith("function|")
                        && !command.isReadOnly()
                        && !user.hasPermission(Permission.WRITE, Caches.FUNCTIONS)
                ? denialMessage(command, user, Permission.WRITE, Caches.FUNCTIONS)
                : null;
    }

    private static boolean isLeftToKeyRules(Command command, User user, Permission permission, String cache) {
        return command.keys().hasKeys()
                ? !user.keyRules().forCache(cache).isEmpty()
                : user.hasPermissionOnSomeKeys(permission, cache) && command.has(Command.Flag.KEY_RULES);
    }

    private static String denialMessage(Command command, User user, Permission permission, String cache) {
        return "User " + user.name() + " has no permissions to run the '" + command.name()
                + "' command: it is not permitted to " + permission.name().toLowerCase(Locale.ROOT) + " cache '" + cache
                + "'";
    }

    /**
     * Returns the cache that contains the command's keys, or the selected cache if the command has no keys.
     *
     * @throws CommandException if the keys belong to different caches
     */
    public static CacheSettings cache(
            CacheLookup caches, CacheSettings selected, Command command, CommandRequest request) {
        return cache(caches, selected, command, request, command.keys().of(request));
    }

    public static CacheSettings cache(
            CacheLookup caches, CacheSettings selected, Command command, CommandRequest request, List<byte[]> keys) {
        List<byte[]> names =
                keys.isEmpty() ? pattern(command, request) : command.keys().withPatterns(keys, request);
        CacheSettings cache = names.isEmpty() ? selected : caches.cacheOf(selected, names.get(0));
        for (int index = 1; index < names.size(); index++) {
            checkSameCache(cache, caches.cacheOf(selected, names.get(index)));
        }
        return cache;
    }

    /** Throws a {@link CommandException} if two keys of one command belong to different caches. */
    public static void checkSameCache(CacheSettings first, CacheSettings second) {
        if (!first.name().equals(second.name())) {
            throw new CommandException("ERR keys of the caches '" + first.name() + "' and '" + second.name()
                    + "' in one command; send a command for each cache");
        }
    }

    /** Returns the key pattern of KEYS or SCAN, if any. Its prefix selects a cache just as a key's prefix does. */
    private static List<byte[]> pattern(Command command, CommandRequest request) {
        if (command.name().equals("keys")) {
            return List.of(request.argument(1));
        }
        if (command.name().equals("scan") || command.name().equals("clusterscan")) {
            for (int index = 2; index + 1 < request.size(); index += 2) {
                if (request.is(index, "MATCH")) {
                    return List.of(request.argument(index + 1));
                }
            }
        }
        return List.of();
    }
}
