package io.murmur.migration.reverse;

import java.util.Map;

/**
 * Shows whether a Redis master still has all writes that it has acknowledged. The replication ID cannot, because it
 * also changes when a master creates or frees its backlog.
 *
 * @param runId changes when the process restarts
 * @param formerReplicationId changes when the server is promoted, and becomes all zeros with a new or freed backlog
 */
record MasterIdentity(String runId, String formerReplicationId) {
    /** Takes the fields of {@code INFO server replication}. */
    static MasterIdentity of(Map<String, String> info) {
        return new MasterIdentity(info.getOrDefault("run_id", ""), info.getOrDefault("master_replid2", ""));
    }

    /** Parses the result of {@link #toString}. */
    static MasterIdentity parse(String text) {
        int colon = text.indexOf(':');
        return new MasterIdentity(text.substring(0, Math.max(0, colon)), text.substring(colon + 1));
    }

    /** Returns whether this is the same process, and it has been a master since then. */
    boolean continues(MasterIdentity earlier) {
        return equals(earlier) || (runId.equals(earlier.runId) && formerReplicationId.matches("0+"));
    }

    @Override
    public String toString() {
        return runId + ":" + formerReplicationId;
    }
}
