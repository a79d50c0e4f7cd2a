package io.murmur.migration.scan;

import static io.murmur.migration.redis.RedisConnection.list;
import static io.murmur.migration.redis.RedisConnection.pairs;
import static io.murmur.migration.redis.RedisConnection.text;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.Uninterruptibles;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisSource;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.HostAndPort;

/**
 * Receives the keyspace notifications of one master, and detects the changes for which it sends none. A thread reads
 * the notifications in the background, because the server disconnects a slow subscriber. After any failure, changes
 * may have been missed. Not thread-safe.
 */
final class KeyspaceSubscription implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KeyspaceSubscription.class);

    private static final String SETTING = "notify-keyspace-events";
    private static final String BY_EVENT = "__keyevent@";
    private static final String BY_KEY = "__keyspace@";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Common commands that always cause an event if they succeed, and that event. */
    private static final Map<String, String> CERTAIN_EVENTS = Map.of(
            "setex", "set",
            "psetex", "set",
            "mset", "set",
            "incr", "incrby",
            "incrby", "incrby",
            "hset", "hset",
            "hmset", "hset",
            "hincrby", "hincrby",
            "lpush", "lpush",
            "rpush", "rpush");

    /** The data that some commands change without a notification. */
    enum SilentChange {
        /** Also follows a reset of the statistics, which could hide any command. */
        ALL_KEYS("flushall", "flushdb", "swapdb", "replicaof", "slaveof", "config|resetstat"),
        CONSUMER_GROUPS("xreadgroup", "xack", "xackdel", "xnack", "xclaim", "xautoclaim"),
        FUNCTIONS("function|load", "function|delete", "function|flush", "function|restore");

        @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
        private final List<String> commands;

        SilentChange(String... commands) {
            this.commands = List.of(commands);
        }
    }

    /** Receives changed keys, on any thread. An exception ends the subscription. */
    interface Listener {
        void changed(DatabaseKey key) throws IOException;
    }

    private final RedisConnection messages;
    private final RedisConnection queries;
    private final Listener listener;
    private final Set<String> seenEvents = ConcurrentHashMap.newKeySet();
    private final Thread reader;
    private final boolean isSettingReadable;
    private final CommandStatistics firstStatistics;
    private CommandStatistics statistics;
    private volatile @Nullable IOException failure;

    /**
     * Subscribes. The listener is notified of each change after this method returns.
     *
     * @throws MigrationException if the server is known to send too few notifications
     */
    static KeyspaceSubscription open(RedisSource source, HostAndPort master, Listener listener) throws IOException {
        RedisConnection messages = source.connect(master);
        RedisConnection queries = null;
        try {
            queries = source.connect(master);
            KeyspaceSubscription subscription = new KeyspaceSubscription(messages, queries, listener);
            subscription.reader.start();
            return subscription;
        } catch (IOException e) {
            messages.close();
            if (queries != null) {
                queries.close();
            }
            throw e instanceof ErrorReplyException error ? error.explain(master) : e;
        }
    }

    private KeyspaceSubscription(RedisConnection messages, RedisConnection queries, Listener listener)
            throws IOException {
        this.messages = messages;
        this.queries = queries;
        this.listener = listener;
        messages.setTimeout(TIMEOUT);
        queries.setTimeout(TIMEOUT);
        String flags = readSetting(queries);
        isSettingReadable = flags != null;
        if (flags == null) {
            LOG.warn("Cannot read {} on {}. Make sure that it includes the flags EA", SETTING, messages.address());
        }
        // Both kinds of channel report the same changes, but the setting may be unknown or change.
        messages.call("PSUBSCRIBE", BY_EVENT + "*", BY_KEY + "*");
        firstStatistics = readStatistics();
        statistics = firstStatistics;
        if (!statistics.isAvailable()) {
            LOG.warn("{} has no INFO commandstats, so FLUSHDB, FLUSHALL and SWAPDB go unnoticed", messages.address());
        }
        reader = Thread.ofPlatform()
                .daemon()
                .name("notifications-" + messages.address())
                .unstarted(this::pollForever);
    }

    /** Returns the setting's flags after checking them, or null if the server does not reveal them. */
    static @Nullable String readSetting(RedisConnection queries) throws IOException {
        String flags;
        try {
            flags = pairs(queries.call("CONFIG", "GET", SETTING)).get(SETTING);
        } catch (ErrorReplyException e) {
            return null;
        }
        if (flags != null && !(flags.contains("A") && (flags.contains("E") || flags.contains("K")))) {
            throw notificationsAreOff(
                    queries, "has " + SETTING + " '" + flags + "'", "'" + flags.replace("E", "") + "EA'");
        }
        return flags;
    }

    private static MigrationException notificationsAreOff(RedisConnection server, String observation, String value) {
        return new MigrationException(server.address() + " " + observation + ", but --scan needs a notification of"
                + " every change. Set " + SETTING + " to " + value + " on all masters and replicas, with CONFIG SET or"
                + " in the parameters of the managed service");
    }

    private CommandStatistics readStatistics() throws IOException {
        // Redis 6 reports only one section at a time.
        Map<String, String> fields = new HashMap<>();
        for (Object reply : queries.pipeline(List.of(
                RedisConnection.command("INFO", "commandstats"), RedisConnection.command("INFO", "persistence")))) {
            fields.putAll(RedisConnection.fields(reply));
        }
        return new CommandStatistics(fields);
    }

    private void pollForever() {
        try {
            while (true) {
                Thread.sleep(POLL_INTERVAL);
                poll();
            }
        } catch (IOException | InterruptedException e) {
            // The next call of poll() fails too.
        }
    }

    /** Passes on all changes that the server has acknowledged before this call. Works while writes are paused. */
    synchronized void poll() throws IOException {
        IOException earlier = failure;
        if (earlier != null) {
            throw earlier;
        }
        try {
            // The server sends the reply behind the notifications of all earlier commands.
            for (List<?> reply = list(messages.call("PING"));
                    !text(reply.getFirst()).equals("pong");
                    reply = list(messages.receive())) {
                if (text(reply.getFirst()).equals("pmessage")) {
                    notified(latin1(reply.get(2)), latin1(reply.get(3)));
                }
            }
        } catch (IOException e) {
            IOException explained = e instanceof ErrorReplyException error ? error.explain(messages.address()) : e;
            failure = explained;
            throw explained;
        }
    }

    private static String latin1(@Nullable Object reply) {
        return new String((byte[]) Objects.requireNonNull(reply), ISO_8859_1);
    }

    private void notified(String channel, String message) throws IOException {
        int end = channel.indexOf("__:");
        Integer database = end < BY_KEY.length() ? null : Ints.tryParse(channel.substring(BY_KEY.length(), end));
        if (database == null) {
            // A client has published to a similar channel.
            return;
        }
        String suffix = channel.substring(end + "__:".length());
        boolean isByEvent = channel.startsWith(BY_EVENT);
        String event = isByEvent ? suffix : message;
        // Reading an absent key causes this event, so copying it would never end.
        if (!event.equals("keymiss")) {
            seenEvents.add(event);
            listener.changed(new DatabaseKey(database, (isByEvent ? message : suffix).getBytes(ISO_8859_1)));
        }
    }

    /**
     * Like {@link #poll}, but also returns what may have changed without a notification since the last call.
     *
     * @throws MigrationException if the server sends too few notifications
     */
    Set<SilentChange> pollAndCheck() throws IOException {
        CommandStatistics earlier = statistics;
        try {
            statistics = readStatistics();
        } catch (ErrorReplyException e) {
            throw e.explain(messages.address());
        }
        poll();
        Set<SilentChange> changes = EnumSet.noneOf(SilentChange.class);
        for (SilentChange change : SilentChange.values()) {
            if (statistics.isAvailable()
                    ? statistics.differsIn(change.commands, earlier)
                    : change != SilentChange.ALL_KEYS) {
                changes.add(change);
            }
        }
        if (!isSettingReadable || readSetting(queries) == null) {
            checkExpectedEvents();
        }
        return changes;
    }

    /** Infers from the server's statistics that notifications are off, because a test write would change its data. */
    private void checkExpectedEvents() throws MigrationException {
        for (Map.Entry<String, String> expected : CERTAIN_EVENTS.entrySet()) {
            if (statistics.hasSucceeded(expected.getKey(), firstStatistics)
                    && !seenEvents.contains(expected.getValue())) {
                throw notificationsAreOff(queries, "sent no notification for the command " + expected.getKey(), "'EA'");
            }
        }
        // SET with a condition may change nothing.
        if (seenEvents.isEmpty()
                && statistics.hasSucceeded("set", firstStatistics)
                && statistics.hasChangedData(firstStatistics)) {
            throw notificationsAreOff(queries, "sent no notification for the command set", "'EA'");
        }
    }

    /** Closes the connections. The listener is not called after this method returns. */
    @Override
    public void close() {
        reader.interrupt();
        messages.close();
        queries.close();
        Uninterruptibles.joinUninterruptibly(reader);
    }
}
