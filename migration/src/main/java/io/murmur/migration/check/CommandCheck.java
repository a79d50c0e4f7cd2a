package io.murmur.migration.check;

import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks that Murmur has the commands that the source's clients use, and that the source permits the migration's. */
final class CommandCheck {
    private static final String STATISTICS_PREFIX = "cmdstat_";

    /** Commands that applications do not depend on: those of replicas, Sentinel, resharding and administration. */
    private static final Set<String> ADMINISTRATION = Set.of(
            "acl",
            "asking",
            "bgrewriteaof",
            "bgsave",
            "client|kill",
            "client|pause",
            "client|unpause",
            "cluster",
            "command",
            "commandlog",
            "config",
            "debug",
            "failover",
            "lastsave",
            "latency",
            "lolwut",
            "memory",
            "migrate",
            "module",
            "monitor",
            "pfdebug",
            "pfselftest",
            "psync",
            "replconf",
            "replicaof",
            "save",
            "shutdown",
            "slaveof",
            "slowlog",
            "sync",
            "trimslots",
            "xidmprecord");

    private CommandCheck() {}

    /** Compares the commands in {@code INFO commandstats} with those that Murmur lists. */
    static void checkUsage(List<SourceServer> servers, RedisConnection murmur, CheckReport report) throws IOException {
        Map<String, Long> calls = new TreeMap<>();
        for (SourceServer server : servers) {
            server.info().forEach((field, value) -> {
                if (field.startsWith(STATISTICS_PREFIX)) {
                    calls.merge(
                            field.substring(STATISTICS_PREFIX.length()).toLowerCase(Locale.ROOT),
                            RedisConnection.attribute(value, "calls"),
                            Long::sum);
                }
            });
        }
        if (calls.isEmpty()) {
            report.warning("INFO commandstats is empty, so the applications' commands were not checked");
            return;
        }
        calls.entrySet()
                .removeIf(entry -> entry.getValue() == 0
                        || ADMINISTRATION.contains(entry.getKey())
                        || ADMINISTRATION.contains(entry.getKey().replaceFirst("\\|.*", "")));
        int used = calls.size();
        for (Object name : RedisConnection.list(murmur.call("COMMAND", "LIST"))) {
            calls.remove(RedisConnection.text(name).toLowerCase(Locale.ROOT));
        }
        if (calls.isEmpty()) {
            report.ok(
                    "Murmur supports all " + used + " commands that clients have used since the statistics were reset");
        }
        calls.forEach((name, count) -> report.warning("Murmur does not support "
                + name.replace('|', ' ').toUpperCase(Locale.ROOT) + " (calls: " + count
                + "); change the applications that use it"));
    }

    /** Checks the commands of the migration that would disturb the source, without running them. */
    static void checkPermissions(RedisConnection redis, String user, CheckReport report) throws IOException {
        Map<String, @Nullable Boolean> permitted = new LinkedHashMap<>();

        permitted.put("DUMP", isPermitted(redis, user, "DUMP", "key"));
        permitted.put("CLIENT PAUSE", isPermitted(redis, user, "CLIENT", "PAUSE", "1", "WRITE"));
        permitted.put("CLIENT UNPAUSE", isPermitted(redis, user, "CLIENT", "UNPAUSE"));
        permitted.forEach((command, isPermitted) -> {
            if (isPermitted == null) {
                report.warning("cannot tell whether " + command + " is permitted, because ACL DRYRUN is not");
            } else if (isPermitted) {
                report.ok(command + " is permitted");

            } else if (command.equals("DUMP")) {
                report.blocker(
                        "DUMP is not permitted, so keys cannot be verified; grant user " + user + " +dump and ~*");
            } else {
                report.warning(
                        command + " is not permitted; grant it, or stop the writers and cut over with --no-pause");
            }
        });
    }

    /** Returns whether a user may run a command, or null if the server does not report it. */
    private static @Nullable Boolean isPermitted(RedisConnection redis, String user, String... command)
            throws IOException {
        try {
            Object[] dryRun = Stream.concat(Stream.of("ACL", "DRYRUN", user), Stream.of(command))
                    .toArray();
            return RedisConnection.text(redis.call(dryRun)).equals("OK");
        } catch (ErrorReplyException e) {
            return isDisabled(redis, command[0]) ? Boolean.FALSE : null;
        }
    }

    private static boolean isDisabled(RedisConnection redis, String command) throws IOException {
        try {
            return RedisConnection.list(redis.call("COMMAND", "INFO", command)).getFirst() == null;
        } catch (ErrorReplyException e) {
            return false;
        }
    }
}
