package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import org.jspecify.annotations.Nullable;

/**
 * A client operation on one key, with the result that the client observed. A multi-key request is recorded as one
 * operation per key.
 *
 * @param client the client's display name
 * @param coordinator the node that received the first attempt
 * @param sloppy whether the client allowed a sloppy quorum
 * @param invokedNanos the simulated time at which the request was sent
 * @param completedNanos the simulated time at which the client received the result or timed out
 */
public record Operation(
        String client,
        NodeId coordinator,
        Key key,
        Consistency level,
        boolean sloppy,
        Action action,
        long invokedNanos,
        long completedNanos,
        Result result) {

    /** The requested read or write. */
    public sealed interface Action {}

    public record Get() implements Action {}

    /**
     * A write of a value.
     *
     * @param value the value, which is unique in the history
     * @param timeToLiveMillis the TTL, or {@link io.murmur.protocol.ClientRequest#TTL_NONE}
     */
    public record Put(String value, long timeToLiveMillis) implements Action {}

    public record Delete() implements Action {}

    /** The result that the client observed. */
    public sealed interface Result {}

    /**
     * A successful read.
     *
     * @param value the value, or null if the key was absent
     * @param seen the version of the cell that was read, or null if no queried replica had a cell
     */
    public record Read(@Nullable String value, @Nullable Version seen) implements Result {}

    /**
     * An acknowledged write.
     *
     * @param version the written version, or null for a cache clear, whose version differs between keys
     * @param hintedAcks the number of acknowledgements from fallback nodes that stored a hint
     */
    public record Written(@Nullable Version version, int hintedAcks) implements Result {}

    /**
     * An operation that failed or whose outcome is unknown.
     *
     * @param reason the failure's name, or {@code no reply}
     */
    public record Failed(String reason, Failure.Effect effect) implements Result {}

    /** Returns whether this operation completed before {@code that} started. */
    boolean precedes(Operation that) {
        return completedNanos < that.invokedNanos;
    }

    /** Returns the version that was written or read, or null for a failure, a clear, or a read that found no cell. */
    @Nullable
    Version version() {
        return switch (result) {
            case Read read -> read.seen();
            case Written written -> written.version();
            case Failed ignored -> null;
        };
    }

    /** Returns whether the level makes the operation linearizable in a cluster with the given number of regions. */
    boolean hasMajorityLevel(int regions) {
        return !sloppy
                && level instanceof Consistency.Named named
                && switch (named) {
                    case QUORUM, SERIAL -> true;
                    case ALL, EACH_QUORUM, LOCAL_QUORUM, LOCAL_SERIAL -> regions == 1;
                    default -> false;
                };
    }

    boolean isAcknowledgedWrite() {
        return result instanceof Written;
    }

    /** Returns the number of acknowledgements that came from fallback nodes. */
    int hintedAcks() {
        return result instanceof Written written ? written.hintedAcks() : 0;
    }

    boolean isDone() {
        return !(result instanceof Failed);
    }

    /** Returns the value of a put, or null for other actions. */
    @Nullable
    String valueToPut() {
        return action instanceof Put put ? put.value() : null;
    }
}
