package io.murmur.model.ring;

import io.murmur.model.Units;

/**
 * The users that a {@link Ring} carries. Only the security module interprets them. They include the hashes of passwords
 * and tokens, so they must never reach a log, or a client other than an administrator's backup.
 *
 * @param json the entries as ASCII text of at most {@link #MAX_BYTES}
 */
public record ClusterUsers(String json) {

    public static final int MAX_BYTES = 256 << 10;

    /** The value in a cluster that has never had users. Removing the last user does not restore it. */
    public static final ClusterUsers UNSET = new ClusterUsers("");

    public ClusterUsers {
        if (json.length() > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "the cluster's users would exceed " + Units.bytes(MAX_BYTES) + "; remove users or rules first");
        }
    }

    @Override
    public String toString() {
        return "ClusterUsers[" + json.length() + " bytes]";
    }
}
