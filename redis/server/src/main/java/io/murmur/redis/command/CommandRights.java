package io.murmur.redis.command;

import io.murmur.model.CacheSettings;
import io.murmur.model.ring.Caches;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.security.Right;
import io.murmur.security.User;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Rights that a command needs, and on which cache. */
public final class CommandRights {

    /** Finds the cache that a key belongs to. */
    public interface CacheLookup {

        /** Returns the cache of {@code key} when {@code session} uses it. Thread-safe. */
        CacheSettings cacheOf(ClientSession session, byte[] key);
    }

    private CommandRights() {}

    /** Returns why a user may not run a command on a cache, in a sentence; null when he may. */
    public static @Nullable String refusal(Command command, User user, String cache) {
        if (command.flags().contains(Command.Flag.ADMIN) && !user.may(Right.ADMIN, User.ANY_CACHE)) {
            return refusal(command, user, Right.ADMIN, User.ANY_CACHE);
        }
        for (Right right : command.rights()) {
            if (!user.may(right, cache)) {
                return refusal(command, user, right, cache);
            }
        }
        // Libraries of functions are in a cache of their own.
        return command.name().startsWith("function|")
                        && !command.isReadOnly()
                        && !user.may(Right.WRITE, Caches.FUNCTIONS)
                ? refusal(command, user, Right.WRITE, Caches.FUNCTIONS)
                : null;
    }

    private static String refusal(Command command, User user, Right right, String cache) {
        return "User " + user.name() + " has no permissions to run the '" + command.name()
                + "' command: it has no right to " + right.name().toLowerCase(Locale.ROOT) + " cache '" + cache + "'";
    }

    /**
     * Returns the cache that a command works on: the one that all its keys are in, or the session's.
     *
     * @throws CommandRefusal when they are in several
     */
    public static CacheSettings cache(
            CacheLookup caches, ClientSession session, Command command, CommandRequest request) {
        return cache(caches, session, command, request, command.keys().of(request));
    }

    public static CacheSettings cache(
            CacheLookup caches, ClientSession session, Command command, CommandRequest request, List<byte[]> keys) {
        CacheSettings ofAll = null;
        for (byte[] key :
                keys.isEmpty() ? pattern(command, request) : command.keys().withPatterns(keys, request)) {
            CacheSettings cache = caches.cacheOf(session, key);
            if (ofAll != null && !ofAll.name().equals(cache.name())) {
                throw new CommandRefusal("ERR keys of the caches '" + ofAll.name() + "' and '" + cache.name()
                        + "' in one command; send a command for each cache");
            }
            ofAll = cache;
        }
        return ofAll == null ? session.cache() : ofAll;
    }

    /** Returns the pattern by which a command looks for keys, which begins as they do, if it has one. */
    private static List<byte[]> pattern(Command command, CommandRequest request) {
        if (command.name().equals("keys")) {
            return List.of(request.word(1));
        }
        if (command.name().equals("scan") || command.name().equals("clusterscan")) {
            for (int place = 2; place + 1 < request.size(); place += 2) {
                if (request.is(place, "MATCH")) {
                    return List.of(request.word(place + 1));
                }
            }
        }
        return List.of();
    }
}
