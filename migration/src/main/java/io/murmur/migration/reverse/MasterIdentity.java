package io.murmur.migration.reverse;

import static io.murmur.model.Checks.checkArgument;

import com.google.common.base.Splitter;
import io.murmur.migration.redis.RedisConnection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Shows whether a Redis master still has all writes that it has acknowledged, and whether it has run the writes of
 * applications. The replication ID cannot show the former, because it also changes when a master creates or frees its
 * backlog.
 *
 * @param runId changes when the process restarts
 * @param formerReplicationId changes when the server is promoted, and becomes all zeros with a new or freed backlog
 * @param applicationWrites how often the process has run {@link #APPLICATION_WRITES}, also in scripts
 * @param replicatedBytes the input from a former master or from atomic slot migrations, whose commands count as
 *     application writes too; -1 if it is unknown
 */
record MasterIdentity(String runId, String formerReplicationId, long applicationWrites, long replicatedBytes) {
    /** Common writes that a migration never sends. Blocking commands are missing, because a timeout counts as a call. */
    private static final List<String> APPLICATION_WRITES = List.of(
            "append",
            "decr",
            "decrby",
            "expire",
            "expireat",
            "getdel",
            "getset",
            "hincrby",
            "hmset",
            "hsetnx",
            "incr",
            "incrby",
            "incrbyfloat",
            "lmove",
            "ltrim",
            "mset",
            "pfadd",
            "psetex",
            "rpoplpush",
            "set",
            "setbit",
            "setex",
            "setnx",
            "unlink",
            "zincrby");

    /** Takes the fields of {@code INFO server replication stats commandstats}. */
    static MasterIdentity of(Map<String, String> info) {
        return new MasterIdentity(
                info.getOrDefault("run_id", ""),
                info.getOrDefault("master_replid2", ""),
                APPLICATION_WRITES.stream()
                        .mapToLong(name -> RedisConnection.attribute(info.getOrDefault("cmdstat_" + name, ""), "calls"))
                        .sum(),
                Long.parseLong(info.getOrDefault("total_net_repl_input_bytes", "-1"))
                        + Long.parseLong(info.getOrDefault("total_net_cluster_slot_import_bytes", "0")));
    }

    /**
     * Parses the result of {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is damaged
     */
    static MasterIdentity parse(String text) {
        List<String> parts = Splitter.on(':').splitToList(text);
        checkArgument(parts.size() == 4, text);
        return new MasterIdentity(
                parts.get(0), parts.get(1), Long.parseLong(parts.get(2)), Long.parseLong(parts.get(3)));
    }

    /** Returns whether this is the same process, and it has been a master since then. */
    boolean continues(MasterIdentity earlier) {
        return runId.equals(earlier.runId)
                && (formerReplicationId.equals(earlier.formerReplicationId) || formerReplicationId.matches("0+"));
    }

    /** Returns whether an application has certainly written to this master since the earlier masters were recorded. */
    boolean hasApplicationWritesSince(Set<MasterIdentity> earlier) {
        return earlier.stream()
                .filter(this::continues)
                .findAny()
                .map(known -> applicationWrites > known.applicationWrites && replicatedBytes == known.replicatedBytes)
                .orElse(!earlier.isEmpty() && replicatedBytes == 0 && applicationWrites > 0);
    }

    @Override
    public String toString() {
        return runId + ":" + formerReplicationId + ":" + applicationWrites + ":" + replicatedBytes;
    }
}
