package io.murmur.migration.check;

import io.murmur.client.CacheDescription;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.psync.PsyncForbiddenException;
import io.murmur.migration.psync.PsyncProbe;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.migration.redis.RedisDataset;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.redis.SourcePause;
import io.murmur.migration.scan.ScanFollower;
import io.murmur.model.Database;
import io.murmur.model.Units;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds out whether a migration will work, and prints the findings. It changes no data on either side. A command that a
 * server forbids becomes a warning, unless the migration needs it.
 */
public final class MigrationCheck {
    private static final int MIN_MAJOR_VERSION = 6;
    private static final long MAX_CLOCK_DIFFERENCE_MILLIS = 500;
    private static final long MIN_BACKLOG_SECONDS = 60;

    private final RedisSource source;
    private final MurmurTarget target;
    private final TargetCluster cluster;
    private final KeyFilter filter;
    private final CheckReport report;

    public MigrationCheck(
            RedisSource source, MurmurTarget target, TargetCluster cluster, KeyFilter filter, Consumer<String> out) {
        this.source = source;
        this.target = target;
        this.cluster = cluster;
        this.filter = filter;
        this.report = new CheckReport(out);
    }

    /**
     * Runs the check, and returns whether it found no blocker.
     *
     * @param replaces whether the operator has agreed to delete the target's keys
     * @param scans whether the operator has chosen scanning
     */
    public boolean run(Path stateFolder, boolean replaces, boolean scans) throws IOException {
        List<RedisConnection> connections = new ArrayList<>();
        try (RedisConnection murmur = target.connect()) {
            List<SourceServer> servers = new ArrayList<>();
            for (RedisSource.Shard shard : source.shards()) {
                RedisConnection connection = source.connect(shard.master());
                connections.add(connection);
                servers.add(new SourceServer(connection, connection.info("everything")));
            }
            checkSource(servers, murmur, scans);
            new SourceSettings(source, target, cluster, report).print();
            Map<String, CacheDescription> caches = new HashMap<>();
            target.client().listCaches().forEach(cache -> caches.put(cache.name(), cache));
            KeySurvey survey = survey(servers, caches.keySet());
            checkCaches(murmur, caches, replaces);
            IntStream.range(0, Database.COUNT)
                    .filter(database -> survey.keys(database) > 0)
                    .forEach(database -> checkLimits(database, caches, survey));
            int replicas = Objects.requireNonNull(caches.get(target.cache(0))).replicas();
            cluster.nodes()
                    .forEach(node -> CapacityCheck.checkNode(node, replicas, survey.keys(), survey.bytes(), report));
            CapacityCheck.checkThisMachine(stateFolder, survey.bytes(), survey.largestBytes(), report);
        } catch (ErrorReplyException e) {
            report.blocker("a command that the migration needs has failed: " + e.getMessage()
                    + "; check the login and its permissions");
        } finally {
            connections.forEach(RedisConnection::close);
        }
        return report.conclude();
    }

    private void checkSource(List<SourceServer> servers, RedisConnection murmur, boolean scans) throws IOException {
        if (source.isCluster()) {
            report.ok("the source is a Cluster of " + servers.size() + " masters");
        }
        long murmurOffset = murmur.clockOffsetMillis();
        for (SourceServer server : servers) {
            checkVersion(server);
            checkBacklog(server);
            long difference = Math.abs(server.connection().clockOffsetMillis() - murmurOffset);
            if (difference > MAX_CLOCK_DIFFERENCE_MILLIS) {
                report.warning("the clocks of " + server.connection().address() + " and Murmur differ by "
                        + Units.millis(difference) + ", so keys will expire early or late; synchronize them");
            }
        }
        RedisConnection first = servers.getFirst().connection();
        String user = Objects.requireNonNullElse(source.login().user(), "default");
        CommandCheck.checkPermissions(first, user, report);
        boolean willScan = scans || source.isBeforeVersion7() || !acceptsReplica(servers.getFirst());
        if (willScan) {
            checkNotifications(servers);
        }
        checkReads(willScan);
        checkReplicas();
        checkList(
                first,
                "MODULE",
                "name",
                names -> report.warning("Murmur has no modules, so it lacks the types and commands of " + names));
        checkList(first, "FUNCTION", "library_name", names -> report.ok("function libraries: " + names));
        CommandCheck.checkUsage(servers, murmur, report);
    }

    private boolean acceptsReplica(SourceServer server) {
        try {
            PsyncProbe.run(server.connection().address(), source.login(), server.info());
            report.ok("PSYNC is permitted");
        } catch (PsyncForbiddenException e) {
            report.warning(
                    "PSYNC is not permitted, so the migration will scan, and transactions will not arrive atomically: "
                            + e.getMessage());
            return false;
        } catch (IOException e) {
            report.warning("cannot tell whether PSYNC is permitted: " + e.getMessage());
        }
        return true;
    }

    /** Reads two keys of different slots, as the migration reads all. */
    private void checkReads(boolean willScan) {
        try (RedisDataset dataset = new RedisDataset(source, filter)) {
            dataset.read(Stream.of("murmur:check:a", "murmur:check:b")
                    .map(name -> new DatabaseKey(0, name.getBytes(StandardCharsets.UTF_8)))
                    .toList());
            if (dataset.hasHiddenShards() && !willScan) {
                report.blocker("the source has several shards, but does not report a Cluster; add --scan");
            }
        } catch (IOException e) {
            report.blocker("cannot read keys: " + e.getMessage());
        }
    }

    private void checkNotifications(List<SourceServer> servers) throws IOException {
        for (SourceServer server : servers) {
            try {
                ScanFollower.checkSettings(server.connection());
            } catch (MigrationException e) {
                report.blocker(String.valueOf(e.getMessage()));
            }
        }
    }

    private void checkReplicas() throws IOException {
        try {
            new SourcePause(source).prepare();
        } catch (MigrationException e) {
            report.warning("the cut-over cannot pause the replicas: " + e.getMessage());
        }
    }

    private void checkVersion(SourceServer server) throws IOException {
        String valkey = server.info().get("valkey_version");
        String version = valkey != null ? valkey : server.info().getOrDefault("redis_version", "0");
        String finding = server.connection().address() + " runs " + (valkey != null ? "Valkey " : "Redis ") + version;
        if (Integer.parseInt(version.replaceFirst("\\D.*", "")) < MIN_MAJOR_VERSION) {
            report.blocker(finding + "; upgrade it to version 6 or later, or use 'murmur import'");
        } else if (source.isBeforeVersion7()) {
            report.warning(finding + ", so the migration will scan, and cannot be reversed");
        } else {
            report.ok(finding);
        }
    }

    /** Without a replica, the server does not measure its writes, so all its input is counted. */
    private void checkBacklog(SourceServer server) {
        double replicas = server.number("connected_slaves");
        double bytesPerSecond = 1024
                * (replicas > 0
                        ? server.number("instantaneous_output_repl_kbps") / replicas
                        : server.number("instantaneous_input_kbps"));
        long backlog = (long) server.number("repl_backlog_size");
        String finding = "the repl-backlog-size of " + server.connection().address() + " is " + Units.bytes(backlog);
        if (bytesPerSecond == 0) {
            report.ok(finding + "; there are no writes now");
            return;
        }
        long seconds = (long) (backlog / bytesPerSecond);
        finding += ", or about " + Units.seconds(seconds) + " of writes; a longer interruption needs a new full copy";
        report.okOrWarning(seconds >= MIN_BACKLOG_SECONDS, finding, ", so consider raising it");
    }

    /** Passes the names in the reply to {@code MODULE LIST} or {@code FUNCTION LIST} on, if there are any. */
    private void checkList(RedisConnection redis, String command, String nameField, Consumer<String> onNames)
            throws IOException {
        Set<String> names = new TreeSet<>();
        try {
            for (Object item : RedisConnection.list(redis.call(command, "LIST"))) {
                List<?> fields = RedisConnection.list(item);
                for (int i = 0; i + 1 < fields.size(); i += 2) {
                    if (RedisConnection.text(fields.get(i)).equals(nameField)) {
                        names.add(RedisConnection.text(fields.get(i + 1)));
                    }
                }
            }
        } catch (ErrorReplyException e) {
            report.warning(command + " LIST failed, so it was not checked: " + e.getMessage());
        }
        // Valkey 9.1 and Redis 8 always list these. The keys and commands of vector sets are checked like any others.
        if (command.equals("MODULE")) {
            names.removeAll(Set.of("lua", "vectorset"));
        }
        if (!names.isEmpty()) {
            onNames.accept(String.join(", ", names));
        }
    }

    private KeySurvey survey(List<SourceServer> servers, Set<String> caches) throws IOException {
        Set<String> prefixCaches = new HashSet<>();
        if (cluster.routesByPrefix()) {
            prefixCaches.addAll(caches);
            prefixCaches.remove(target.cache(0));
            report.warning("resp.cache-by-prefix is on, but all keys are copied to cache '" + target.cache(0)
                    + "'; no key may start with the name of another cache and a colon");
        }
        KeySurvey survey = new KeySurvey(filter, prefixCaches);
        for (SourceServer server : servers) {
            survey.examine(server);
        }
        survey.report(report);
        return survey;
    }

    /** A database that does not exist yet will have the limits of database 0. */
    private void checkLimits(int database, Map<String, CacheDescription> caches, KeySurvey survey) {
        CacheDescription cache =
                caches.getOrDefault(target.cache(database), Objects.requireNonNull(caches.get(target.cache(0))));
        double fraction = cluster.maxFractionOfKeys(cache.replicas());
        long keys = Math.round(fraction * survey.keys(database));
        long bytes = Math.round(fraction * survey.bytes(database));
        if (keys > cache.maxEntries().orElse(Long.MAX_VALUE)
                || bytes > cache.maxBytes().orElse(Long.MAX_VALUE)) {
            report.blocker("database " + database + " needs about " + keys + " entries and " + Units.bytes(bytes)
                    + " on a node, which exceeds the size limit of cache '" + cache.name()
                    + "'; raise it with 'murmur cache set'");
        } else if (cache.maxEntries().isPresent() || cache.maxBytes().isPresent()) {
            report.warning("cache '" + cache.name() + "' has a size limit; if the data outgrows it, "
                    + (cache.eviction().isPresent() ? "evicted keys will differ" : "the migration will not advance"));
        }
    }

    /** Selects only databases whose caches exist, because {@code SELECT} would create the others. */
    private void checkCaches(RedisConnection murmur, Map<String, CacheDescription> caches, boolean replaces)
            throws IOException {
        for (int database = 0; database < Database.COUNT; database++) {
            CacheDescription cache = caches.get(target.cache(database));
            if (cache == null || !filter.includes(database)) {
                continue;
            }
            String name = "cache '" + cache.name() + "'";
            if (cache.ttl().isPresent()) {
                report.blocker(name + " has a default TTL, which keys without an expiry would get; remove it with"
                        + " 'murmur cache set " + cache.name() + " --ttl none'");
            }
            murmur.call("SELECT", database);
            long keys = RedisConnection.number(murmur.call("DBSIZE"));
            if (keys == 0) {
                report.ok(name + " is empty");
            } else if (replaces) {
                report.warning(name + " has " + keys + " keys, which will be deleted");
            } else {
                report.blocker(
                        name + " has " + keys + " keys; choose another --cache, or add --replace to delete them");
            }
        }
    }
}
