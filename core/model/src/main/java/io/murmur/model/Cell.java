package io.murmur.model;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Value or tombstone that a replica holds for a key. Every change to a replica is {@link #merge}, which is commutative, associative and idempotent, so that
 * messages may be lost, doubled, delayed and reordered and the replicas still end up equal.
 *
 * <p>The merge keeps the greater version. Two different cells of one version exist only where a node's clock went back across a restart;
 * then a tombstone wins over a value, and the greater bytes over the smaller, so that the merge stays a maximum over a total order.
 */
public sealed interface Cell {

    /** The expiry time of a cell that does not expire. */
    long NEVER = Long.MAX_VALUE;

    Version version();

    /**
     * Returns the version of the write that last changed the key, or {@link Version#ZERO} if none is known. It equals
     * {@link #version} unless this cell is a {@linkplain #isRewrite rewrite}.
     */
    Version lastChange();

    /**
     * Returns whether the cluster stored this cell without changing the key: to complete a Paxos round, to lock or unlock
     * the key, or to protect it from eviction.
     */
    default boolean isRewrite() {
        return !lastChange().equals(version());
    }

    /** The bytes this cell occupies in memory, about. */
    int weightBytes();

    /**
     * A value.
     *
     * @param expiresAtMillis wall-clock milliseconds since the Unix epoch from which on the value is as good as deleted, chosen once by
     *     the coordinator; {@link #NEVER} for no expiry
     * @param value not to be changed
     */
    record Live(Version version, long expiresAtMillis, byte[] value, Version lastChange) implements Cell {

        /** Creates a value that changes its key. */
        public Live(Version version, long expiresAtMillis, byte[] value) {
            this(version, expiresAtMillis, value, version);
        }

        @Override
        public int weightBytes() {
            return 96 + value.length;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Live that
                    && version.equals(that.version)
                    && lastChange.equals(that.lastChange)
                    && expiresAtMillis == that.expiresAtMillis
                    && Arrays.equals(value, that.value);
        }

        @Override
        public int hashCode() {
            return 31 * version.hashCode() + Arrays.hashCode(value);
        }

        @Override
        public String toString() {
            return "Live[" + version + ", " + value.length + " bytes"
                    + (expiresAtMillis == NEVER ? "" : ", expires " + expiresAtMillis) + "]";
        }
    }

    /** A deletion, kept so that older values that still travel cannot return. */
    record Tombstone(Version version, Version lastChange) implements Cell {

        /** Creates a deletion that changes its key. */
        public Tombstone(Version version) {
            this(version, version);
        }

        @Override
        public int weightBytes() {
            return 64;
        }
    }

    /** The greater of two cells; either may be absent. */
    static @Nullable Cell merge(@Nullable Cell a, @Nullable Cell b) {
        if (a == null) {
            return b;
        }
        return b == null ? a : mergePresent(a, b);
    }

    /** The greater of two cells. */
    static Cell mergePresent(Cell a, Cell b) {
        return compare(a, b) >= 0 ? a : b;
    }

    /** The total order whose maximum is the merge. */
    static int compare(Cell a, Cell b) {
        int byVersion = a.version().compareTo(b.version());
        if (byVersion != 0) {
            return byVersion;
        }
        if (a instanceof Live left && b instanceof Live right) {
            int byValue = Arrays.compareUnsigned(left.value, right.value);
            return byValue != 0 ? byValue : Long.compare(left.expiresAtMillis, right.expiresAtMillis);
        }
        return Boolean.compare(a instanceof Tombstone, b instanceof Tombstone);
    }

    /** The value a reader may see at this moment, or null when there is none: no cell, a tombstone, or expired. */
    static @Nullable Live visible(@Nullable Cell cell, long wallMillis) {
        return cell instanceof Live live && wallMillis < live.expiresAtMillis ? live : null;
    }

    /** Returns the {@linkplain #visible visible} value, or else a tombstone with the key's {@link #lastChange}. */
    static Cell valueOrTombstone(@Nullable Cell cell, long wallMillis) {
        Live visible = visible(cell, wallMillis);
        return visible != null ? visible : new Tombstone(cell == null ? Version.ZERO : cell.lastChange());
    }

    /**
     * Returns the expiry time of a ghost: of the empty value that stands for one which was evicted by itself. It is the time at which that was written, negated. So to readers a
     * ghost has expired long ago, and followers can tell when its key last changed.
     */
    static long ghostExpiry(Version evicted) {
        return -evicted.wallMillis();
    }

    /** Returns whether a cell is a {@linkplain #ghostExpiry ghost}. */
    static boolean isGhost(@Nullable Cell cell) {
        return cell instanceof Live live && live.expiresAtMillis < 0 && live.value.length == 0;
    }
}
