package io.murmur.client.internal.result;

import io.murmur.client.EntryVersion;
import io.murmur.model.Version;
import java.time.Instant;

/** Implements {@link EntryVersion}. */
public final class DefaultEntryVersion implements EntryVersion {

    private final Version version;
    private final long leadMillis;

    public DefaultEntryVersion(Version version, long leadMillis) {
        this.version = version;
        this.leadMillis = leadMillis;
    }

    public Version wireVersion() {
        return version;
    }

    @Override
    public Instant writtenAt() {
        return Instant.ofEpochMilli(version.wallMillis() - leadMillis);
    }

    @Override
    public int compareTo(EntryVersion other) {
        return version.compareTo(((DefaultEntryVersion) other).version);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof DefaultEntryVersion that && version.equals(that.version);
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
