package io.murmur.redis.command.connection;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.ring.Caches;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.command.LevelOptions;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.Levels;
import org.jspecify.annotations.Nullable;

/**
 * Connection options appended to the user name in AUTH or HELLO, as in
 * {@code alice?read=one&write=quorum&cache=orders}. Intended for clients that can configure only a user name and
 * password.
 *
 * @param cache the cache to select, or null if not specified
 */
record UsernameOptions(
        Levels levels,
        @Nullable CacheSettings cache,
        @Nullable CommandOrder order) {

    /**
     * Returns the user name without its options. Does not validate the options, because an error could reveal cache
     * names to an unauthenticated client.
     */
    static String user(String userWithOptions) {
        int mark = userWithOptions.indexOf('?');
        return mark < 0 ? userWithOptions : userWithOptions.substring(0, mark);
    }

    /**
     * Parses the options after the question mark.
     *
     * @throws CommandException if an option is invalid
     */
    static UsernameOptions of(String userWithOptions, Levels defaults, Caches caches) {
        int mark = userWithOptions.indexOf('?');
        if (mark < 0) {
            return new UsernameOptions(defaults, null, null);
        }
        Consistency read = defaults.read();
        Consistency write = defaults.write();
        Consistency serial = defaults.serial();
        CacheSettings cache = null;
        CommandOrder order = null;
        for (String option : userWithOptions.substring(mark + 1).split("&", -1)) {
            int equals = option.indexOf('=');
            String name = equals < 0 ? option : option.substring(0, equals);
            String value = equals < 0 ? "" : option.substring(equals + 1);
            switch (name) {
                case "level" -> {
                    read = LevelOptions.level(value);
                    write = read;
                }
                case "read" -> read = LevelOptions.level(value);
                case "write" -> write = LevelOptions.level(value);
                case "serial" -> serial = LevelOptions.serialLevel(value);
                case "order" -> order = CommandOrder.parse(value);
                case "cache" -> cache = CommandSupport.cache(value, caches);
                default ->
                    throw new CommandException("ERR '" + option
                            + "' is not a login option; use level=, read=, write=, serial=, order= or cache=, as in"
                            + " alice?read=one&write=quorum");
            }
        }
        return new UsernameOptions(new Levels(read, write, serial), cache, order);
    }
}
