package io.murmur.cache.feed;

import io.murmur.cluster.message.TrackingMessage.Held;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Versions of one key that its owners have reported lately to a {@link ChangeTracker}, and the newest cell that they have said they hold. There is one for each write of the last second, so it is small. */
final class KeyReports {

    private static final int USUAL_OWNERS = 3;

    /** When the first report came, on the monotonic clock. */
    private final long sinceNanos;

    /** Its owners, by the ring of the last report. */
    private ReplicaPlan plan;

    /** The newest version that listeners have been told. */
    private @Nullable Version told;

    private NodeId[] owners = new NodeId[USUAL_OWNERS];
    private Version[] versions = new Version[USUAL_OWNERS];
    private int size;

    /** The cell that is said to be held: its version, its checksum, and itself once an owner has sent it. */
    private @Nullable Version heldVersion;

    private int heldChecksum;
    private @Nullable Cell cell;
    private long heldIn;

    /** Owners whose last word is that they hold it, by their places in here. */
    private int holders;

    KeyReports(long sinceNanos, ReplicaPlan plan) {
        this.sinceNanos = sinceNanos;
        this.plan = plan;
    }

    /** Returns the nanoseconds since the first report. */
    long ageNanos(long nowNanos) {
        return nowNanos - sinceNanos;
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

    /** Records that the listeners have been notified of {@code version}. */
    void markNotified(Version version) {
        told = version;
    }

    /**
     * Notes an owner's report.
     *
     * @param held null where it has not said that it holds this version, or that is not to count
     * @param report its number among all that the tracker has taken
     */
    void add(NodeId owner, Version version, @Nullable Held held, long report) {
        int place = placeOf(owner);
        addVersion(place, owner, version);
        holders &= ~(1 << place);
        if (held == null || place >= Integer.SIZE) {
            return;
        }
        if (heldVersion == null || version.isAfter(heldVersion)) {
            heldVersion = versions[place].equals(version) ? versions[place] : version;
            heldChecksum = held.checksum();
            heldIn = report;
            cell = null;
            holders = 0;
        }
        if (version.equals(heldVersion) && held.checksum() == heldChecksum) {
            holders |= 1 << place;
            cell = cell == null ? held.cell() : cell;
        }
    }

    /** Keeps each owner's newest. */
    private void addVersion(int place, NodeId owner, Version version) {
        if (place == owners.length) {
            owners = Arrays.copyOf(owners, 2 * size);
            versions = Arrays.copyOf(versions, 2 * size);
        }
        if (place == size) {
            owners[size++] = owner;
        } else if (!version.isAfter(versions[place])) {
            return;
        }
        // Owners mostly report the same version, and one copy of it is enough.
        versions[place] = version.equals(versions[0]) ? versions[0] : version;
    }

    private int placeOf(NodeId owner) {
        int place = 0;
        while (place < size && !owners[place].equals(owner)) {
            place++;
        }
        return place;
    }

    /** Returns how many owners have reported. */
    int size() {
        return size;
    }

    /** Returns what one of them has reported, by its place from 0. */
    Version version(int place) {
        return versions[place];
    }

    /** Returns whether an owner has reported this version or a newer one. */
    boolean holds(NodeId owner, Version version) {
        int place = placeOf(owner);
        return place < size && !version.isAfter(versions[place]);
    }

    /** Returns whether a version is newer than what has been told. */
    boolean isNews(Version version) {
        return told == null || version.isAfter(told);
    }

    /** Returns the newest version that was reported; null when it has been told. */
    @Nullable
    Version newestUntold() {
        Version newest = null;
        for (int place = 0; place < size; place++) {
            if (isNews(versions[place]) && (newest == null || versions[place].isAfter(newest))) {
                newest = versions[place];
            }
        }
        return newest;
    }

    /** Returns the cell that is said to be held; null when no owner has sent it. */
    @Nullable
    Cell cell() {
        return cell;
    }

    /** Returns about how many bytes of memory that takes. */
    int cellBytes() {
        return cell == null ? 0 : cell.weightBytes();
    }

    /** Returns the number of the first report that said so. */
    long heldIn() {
        return heldIn;
    }

    /** Returns those of some nodes whose last word is that they hold the cell, by their places in the plan. */
    int holdersAmong(Set<NodeId> nodes) {
        int places = 0;
        for (int left = holders; left != 0; left &= left - 1) {
            NodeId holder = owners[Integer.numberOfTrailingZeros(left)];
            int place = plan.placeOf(holder);
            places |= place >= 0 && nodes.contains(holder) ? 1 << place : 0;
        }
        return places;
    }
}
