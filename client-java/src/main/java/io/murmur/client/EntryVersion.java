package io.murmur.client;

import io.murmur.model.Version;
import java.time.Instant;

/** The version of a value or a deletion. Of two writes to a key, the one with the higher version wins on every node. */
public final class EntryVersion implements Comparable<EntryVersion> {

    private final Version version;
    private final long leadMillis;

    EntryVersion(Version version, long leadMillis) {
        this.version = version;
        this.leadMillis = leadMillis;
    }

    Version wireVersion() {
        return version;
    }

    /** Returns the time of the write, according to the cluster's clock. */
    public Instant writtenAt() {
        return Instant.ofEpochMilli(version.wallMillis() - leadMillis);
    }

    @Override
    public int compareTo(EntryVersion other) {
        return version.compareTo(other.version);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof EntryVersion that && version.equals(that.version);
    }

    @Override
    public int hashCode() {
        return version.hashCode();
    }

    @Override
    public String toString() {
        return version.toString();
    }
}
