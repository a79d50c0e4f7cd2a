package io.murmur.model;

import org.jspecify.annotations.Nullable;

/**
 * The expiry of a key that has a keyspace event. The tombstone that replaces the value records it as its
 * {@link Cell#lastChange}, so that the replicas can repeat the event if the tombstone's writer fails
 * (docs/design/eviction.md#expiry).
 *
 * @param atMillis the expiry time in milliseconds since the Unix epoch
 */
@SuppressWarnings("EnumOrdinal")
public record Expiration(long atMillis, Cause cause) {

    /** The part of a value whose TTL has elapsed. The position of a constant is stored. */
    public enum Cause {
        KEY,
        LAST_FIELD,
        LAST_MEMBER;

        /** Returns an id that no node or client has. */
        private NodeId id() {
            return new NodeId(-1, ordinal());
        }
    }

    /** Returns the tombstone that records this expiry. */
    public Cell.Tombstone toTombstone(Version version) {
        return new Cell.Tombstone(version, new Version(atMillis << Version.COUNTER_BITS, cause.id()));
    }

    /** Returns the expiry that a tombstone records, or null for any other cell. */
    public static @Nullable Expiration recordedIn(Cell cell) {
        NodeId id = cell.lastChange().node();
        return cell instanceof Cell.Tombstone && id.high() == -1 && id.low() >= 0 && id.low() < Cause.values().length
                ? new Expiration(cell.lastChange().wallMillis(), Cause.values()[(int) id.low()])
                : null;
    }
}
