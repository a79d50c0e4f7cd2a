package io.murmur.quorum;

import io.murmur.kernel.data.Version;
import io.murmur.kernel.ring.NodeId;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Versions of one key that its owners have reported lately to a {@link ChangeTracker}. There is one for each write of the last second, so it is small. */
final class KeyReports {

    private static final int USUAL_OWNERS = 3;

    /** When the first report came, on the monotonic clock. */
    final long sinceNanos;

    /** The newest version that listeners have been told. */
    @Nullable
    Version told;

    private NodeId[] owners = new NodeId[USUAL_OWNERS];
    private Version[] versions = new Version[USUAL_OWNERS];
    private int size;

    KeyReports(long sinceNanos) {
        this.sinceNanos = sinceNanos;
    }

    /** Notes an owner's report, unless that owner has reported a newer version. */
    void add(NodeId owner, Version version) {
        int place = placeOf(owner);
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
}
