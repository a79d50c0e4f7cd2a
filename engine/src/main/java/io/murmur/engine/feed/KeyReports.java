package io.murmur.engine.feed;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage.StoredCell;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The versions of one key that its replicas recently reported to a {@link ChangeTracker}, and the newest cell that they
 * reported storing. Kept compact, because there is an instance for every key written in the last second.
 */
final class KeyReports {

    private static final int INITIAL_CAPACITY = 3;

    /** When the current retention period began, on the monotonic clock. */
    private long sinceNanos;

    /** The key's replicas, according to the ring at the time of the last report. */
    private ReplicaPlan plan;

    /** The newest version of which the listener has been notified. */
    private @Nullable Version notified;

    private long notifiedNanos;

    private NodeId[] replicas = new NodeId[INITIAL_CAPACITY];
    private Version[] versions = new Version[INITIAL_CAPACITY];
    private int size;

    /** Version of the newest cell reported as stored. The cell itself is null until a replica sends it. */
    private @Nullable Version storedVersion;

    private int storedChecksum;
    private @Nullable Cell cell;
    private long firstReportNumber;

    /** Bit mask of the replicas whose latest report confirms {@link #storedVersion}, by index in {@link #replicas}. */
    private int holders;

    KeyReports(long sinceNanos, ReplicaPlan plan) {
        this.sinceNanos = sinceNanos;
        this.plan = plan;
    }

    /** Returns the nanoseconds since the current retention period began. */
    long ageNanos(long nowNanos) {
        return nowNanos - sinceNanos;
    }

    void restartRetention(long nowNanos) {
        sinceNanos = nowNanos;
    }

    ReplicaPlan plan() {
        return plan;
    }

    /** Returns whether the plan was made for a ring of the same epoch as {@code ring}. */
    boolean isPlannedFor(Ring ring) {
        return plan.ring().epoch() == ring.epoch();
    }

    /** Switches to the replicas of a newer ring. */
    void replan(ReplicaPlan newPlan) {
        plan = newPlan;
    }

    /** Records that the listener has been notified of {@code version}. */
    void markNotified(Version version, long nowNanos) {
        notified = version;
        notifiedNanos = nowNanos;
    }

    /** Returns the version of the last notification if that came after the given monotonic time, otherwise null. */
    @Nullable
    Version notifiedAfter(long nanos) {
        return notifiedNanos - nanos > 0 ? notified : null;
    }

    /**
     * Records a replica's report.
     *
     * @param stored the stored cell, or null if the report omits it or it must be ignored
     * @param report sequence number of the report within the tracker
     */
    void add(NodeId replica, Version version, @Nullable StoredCell stored, long report) {
        int index = indexOf(replica);
        addVersion(index, replica, version);
        holders &= ~(1 << index);
        if (stored == null || index >= Integer.SIZE) {
            return;
        }
        if (storedVersion == null || version.isAfter(storedVersion)) {
            storedVersion = versions[index].equals(version) ? versions[index] : version;
            storedChecksum = stored.checksum();
            firstReportNumber = report;
            cell = null;
            holders = 0;
        }
        if (version.equals(storedVersion) && stored.checksum() == storedChecksum) {
            holders |= 1 << index;
            cell = cell == null ? stored.cell() : cell;
        }
    }

    /** Records a version if it is the replica's newest. */
    private void addVersion(int index, NodeId replica, Version version) {
        if (index == replicas.length) {
            replicas = Arrays.copyOf(replicas, 2 * size);
            versions = Arrays.copyOf(versions, 2 * size);
        }
        if (index == size) {
            replicas[size++] = replica;
        } else if (!version.isAfter(versions[index])) {
            return;
        }
        // Replicas usually report the same version, so share one instance.
        versions[index] = version.equals(versions[0]) ? versions[0] : version;
    }

    private int indexOf(NodeId replica) {
        int index = 0;
        while (index < size && !replicas[index].equals(replica)) {
            index++;
        }
        return index;
    }

    /** Returns the number of replicas that have reported. */
    int size() {
        return size;
    }

    /** Returns the newest version reported by the replica at this index. */
    Version version(int index) {
        return versions[index];
    }

    /** Returns whether a replica has reported this version or a newer one. */
    boolean hasReported(NodeId replica, Version version) {
        int index = indexOf(replica);
        return index < size && !version.isAfter(versions[index]);
    }

    /** Returns whether a version is newer than the last notification. */
    boolean needsNotification(Version version) {
        return notified == null || version.isAfter(notified);
    }

    /** Returns the newest reported version, or null if the listener has already been notified of it. */
    @Nullable
    Version newestPending() {
        Version newest = null;
        for (int index = 0; index < size; index++) {
            if (needsNotification(versions[index]) && (newest == null || versions[index].isAfter(newest))) {
                newest = versions[index];
            }
        }
        return newest;
    }

    /** Returns the newest cell reported as stored, or null if no replica has sent it. */
    @Nullable
    Cell cell() {
        return cell;
    }

    /** Returns the approximate memory size of the retained cell. */
    int cellBytes() {
        return cell == null ? 0 : cell.weightBytes();
    }

    /** Returns the sequence number of the first report of the retained cell. */
    long firstReportNumber() {
        return firstReportNumber;
    }

    /**
     * Finds the nodes in {@code nodes} whose latest report says that they store the key's newest cell, {@link #cell()}.
     *
     * @return a bit mask in which bit {@code i} stands for replica {@code i} of the key's {@link ReplicaPlan}
     */
    int holdersAmong(Set<NodeId> nodes) {
        int mask = 0;
        for (int left = holders; left != 0; left &= left - 1) {
            NodeId holder = replicas[Integer.numberOfTrailingZeros(left)];
            int index = plan.indexOf(holder);
            mask |= index >= 0 && nodes.contains(holder) ? 1 << index : 0;
        }
        return mask;
    }
}
