package io.murmur.peer;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Fixed;
import io.murmur.protocol.schema.Wire.Max;

/**
 * A message about read leases, between their holder and their grantor. It is handled on arrival, and never waits behind
 * a request.
 *
 * @param id the id of the holder, whose low 8 bits identify its shard. It changes when the holder restarts.
 * @param slot a slot of the grantor's shard
 */
@Wire(69)
public record LeaseMessage(long id, @Max(Slots.COUNT - 1) int slot, Body body) implements PeerMessage {

    /** The term of a reply that grants no lease. */
    public static final long NO_TERM = 0;

    /**
     * The part of a {@link PeerRequest.ReadDigest} that asks for a lease.
     *
     * @param holder see {@link LeaseMessage#id}
     * @param sequence a positive number that grows with each request of the holder
     */
    public record Ask(@Fixed long holder, long sequence) {}

    /** The content of a message. */
    public sealed interface Body {}

    /** A message from the grantor. */
    public sealed interface ToHolder extends Body {}

    /** A message from the holder. */
    public sealed interface ToGrantor extends Body {}

    /** Asks for a {@link Release}, because a change is waiting. */
    @Wire(0)
    public record Recall(Scope scope) implements ToHolder {}

    /** States that the holder no longer uses the leases in a scope that it has asked for up to this sequence number. */
    @Wire(1)
    public record Release(Scope scope, long sequence) implements ToGrantor {}

    /** Asks the grantor to extend a term. */
    @Wire(2)
    public record Renew(long term, long sequence) implements ToGrantor {}

    /** Confirms the {@link Renew} with this sequence number. */
    @Wire(3)
    public record Renewed(long term, long sequence) implements ToHolder {}

    /** States that the holder is shutting down, and never uses a lease again. */
    @Wire(4)
    public record Resign() implements ToGrantor {}

    /** A set of leases. */
    public sealed interface Scope {}

    /** The leases on all keys that have this {@link Key#hashCode}. */
    @Wire(0)
    public record Keys(@Fixed int hash) implements Scope {}

    /** The leases on the absent keys and older cells that a range tombstone with this key and version would hide. */
    @Wire(1)
    public record Range(Key key, Version version) implements Scope {}
}
