package io.murmur.client;

import io.murmur.model.Version;
import java.time.Instant;

/** Version of what a key holds: of two writes to one key, the one with the greater version wins, on all nodes alike. */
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

    /** When it was written, by the clock of the node that was asked to. */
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
