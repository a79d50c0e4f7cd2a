package io.murmur.model.ring;

import static io.murmur.model.Checks.checkArgument;

/**
 * The cluster versions or client protocol versions that a build supports.
 *
 * @param oldest the lowest version, at least 1
 * @param newest the highest version, at least {@code oldest}
 */
public record VersionRange(int oldest, int newest) {

    public VersionRange {
        checkArgument(oldest >= 1 && newest >= oldest, "invalid version range: %s to %s", oldest, newest);
    }

    public boolean contains(int version) {
        return oldest <= version && version <= newest;
    }

    /** Returns the highest version in both ranges, or 0 if they do not overlap. */
    public int newestInCommon(VersionRange other) {
        int version = Math.min(newest, other.newest);
        return version >= Math.max(oldest, other.oldest) ? version : 0;
    }

    @Override
    public String toString() {
        return oldest == newest ? Integer.toString(newest) : oldest + " to " + newest;
    }
}
