package io.murmur.model;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Id of a node (or a client): a UUID kept on its disk. Ordered as unsigned 128-bit numbers, so the order is that of the text form. */
public record NodeId(long high, long low) implements Comparable<NodeId> {

    /** No id is greater. Nobody's. */
    public static final NodeId GREATEST = new NodeId(-1, -1);

    public static NodeId of(UUID uuid) {
        return new NodeId(uuid.getMostSignificantBits(), uuid.getLeastSignificantBits());
    }

    /** Reads the text form of a UUID; throws {@link IllegalArgumentException} on anything else. */
    public static NodeId parse(String text) {
        return of(UUID.fromString(text));
    }

    /** The first eight hexadecimal digits, for people. */
    public String abbreviated() {
        return toString().substring(0, 8);
    }

    @Override
    public int compareTo(NodeId other) {
        int byHigh = Long.compareUnsigned(high, other.high);
        return byHigh != 0 ? byHigh : Long.compareUnsigned(low, other.low);
    }

    /** Written out, as is the hash: what records get by themselves is slow until it is compiled, and each call compares ids. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NodeId that && high == that.high && low == that.low;
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(high) + Long.hashCode(low);
    }

    @Override
    public String toString() {
        return new UUID(high, low).toString();
    }
}
