package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.afterSending;
import static io.murmur.scenarios.Mutations.dropping;
import static io.murmur.scenarios.Mutations.onClientRequest;
import static io.murmur.scenarios.Mutations.onPutOrigin;
import static io.murmur.scenarios.Mutations.onSent;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.engine.Engine;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.spi.Storage.ReadOutcome;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Mutants of plain reads and writes, including restamping. */
final class QuorumMutants {

    /** A write completes with one acknowledgement fewer than its consistency level requires. */
    static final Mutant ONE_ACKNOWLEDGEMENT_SHORT = new Mutant(Scenario.CLUSTER, new Mutation() {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return switch (request) {
                case ClientRequest.Put put ->
                    new ClientRequest.Put(
                            put.id(),
                            put.epoch(),
                            put.deadlineNanos(),
                            put.key(),
                            put.value(),
                            put.timeToLiveMillis(),
                            oneLess(put.level(), put.key(), environment),
                            put.sloppy(),
                            put.traced(),
                            put.origin(),
                            List.of());
                case ClientRequest.Delete delete ->
                    new ClientRequest.Delete(
                            delete.id(),
                            delete.epoch(),
                            delete.deadlineNanos(),
                            delete.key(),
                            oneLess(delete.level(), delete.key(), environment),
                            delete.sloppy(),
                            delete.traced(),
                            delete.origin());
                default -> request;
            };
        }
    });

    /** Read repair treats stale replicas as repaired without writing to them. */
    static final Mutant SKIP_READ_REPAIR = new Mutant(Scenario.CLUSTER, dropping((peer, message) -> {
        if (message instanceof PeerRequest.Write write && write.origin() == null) {
            peer.forgeReply(new PeerReply.WriteReply(write.id(), write.epoch(), null));
            return true;
        }
        return false;
    }));

    /** A coordinator takes the digest of its own cell for that of the peer. */
    static final Mutant IGNORE_DIGEST_MISMATCH = new Mutant(Scenario.CLUSTER, dropping((peer, message) -> {
        if (!(message instanceof PeerRequest.ReadDigest read) || peer.isOfTransaction()) {
            return false;
        }
        Engine engine = ((MurmurProcess) peer.process()).engine();
        CellView own = engine.store().shard(engine.shardOf(read.key()).index()).peek(read.key());
        if (own != null) {
            peer.forgeReply(new PeerReply.DigestReply(read.id(), read.epoch(), Digest.of(own)));
        }
        return own != null;
    }));

    /** Writes and proposals count as acknowledged as soon as they are sent. */
    static final Mutant ACKNOWLEDGE_ON_SEND = new Mutant(Scenario.CLUSTER, afterSending((peer, message) -> {
        if (message instanceof PeerRequest.Store store && !peer.isOfTransaction()) {
            peer.forgeReply(
                    store instanceof PeerRequest.Accept
                            ? new PeerReply.Accepted(store.id(), store.epoch())
                            : new PeerReply.WriteReply(store.id(), store.epoch(), null));
        }
    }));

    /** A peer acknowledges a write normally even if it holds a newer cell. */
    static final Mutant OMIT_SUPERSEDING_VERSION = new Mutant(
            Scenario.CLUSTER,
            onSent(PeerReply.WriteReply.class, it -> new PeerReply.WriteReply(it.id(), it.epoch(), null)));

    /** A replica stores the cell that arrived last instead of the cell with the highest version. */
    static final Mutant LAST_ARRIVAL_WINS =
            new Mutant(Scenario.CLUSTER, onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    storage.read(key, outcome -> {
                        Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
                        Cell winner = held != null && held.version().isAfter(cell.version()) ? above(held, cell) : cell;
                        storage.write(
                                key,
                                winner,
                                durability,
                                written -> callback.accept(
                                        written instanceof WriteOutcome.Stored
                                                ? new WriteOutcome.Stored(cell)
                                                : written));
                    });
                }
            }));

    /** A write that finds a higher version on a replica succeeds without being restamped. */
    static final Mutant SKIP_RESTAMP = new Mutant(Scenario.CLUSTER, onStorage(storage -> new AlteredStorage(storage) {
        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            storage.write(
                    key,
                    cell,
                    durability,
                    written -> callback.accept(
                            written instanceof WriteOutcome.Stored ? new WriteOutcome.Stored(cell) : written));
        }
    }));

    /** A read at QUORUM reports an expiry by its coordinator's clock alone, as a read of two replicas does. */
    static final Mutant REPORT_UNCONFIRMED_EXPIRY = new Mutant(
            "ExpiryRulesTest#expiredValueDoesNotReturnOnSlowerNode",
            onClientRequest(
                    ClientRequest.Get.class,
                    get -> new ClientRequest.Get(
                            get.id(), get.epoch(), get.deadlineNanos(), get.key(), Consistency.TWO)));

    /** A coordinator restamps a write itself, although its client may retry it with the old version. */
    static final Mutant RESTAMP_FOR_CLIENT = new Mutant(
            "ClientRestampTest#retriedWriteDoesNotReplaceALaterOne",
            onPutOrigin(origin -> new IdempotencyKey(origin.version(), origin.sinceNanos(), origin.isRetry(), 0)));

    /** The TTL of a restamped write counts from its new version. */
    static final Mutant RESTAMP_EXTENDS_TTL = new Mutant(
            "ClientRestampTest#restampedWriteKeepsItsExpiryTime",
            onPutOrigin(origin ->
                    new IdempotencyKey(origin.version(), origin.sinceNanos(), origin.isRetry(), origin.clientId())));

    /** Each retry of a write gets a new version, as if it were a first attempt. */
    static final Mutant RESTAMP_ON_EVERY_RETRY = new Mutant(
            Scenario.CLUSTER,
            onClientRequest(
                    ClientRequest.Put.class,
                    put -> put.origin() != null && put.origin().isRetry()
                            ? new ClientRequest.Put(
                                    put.id(),
                                    put.epoch(),
                                    put.deadlineNanos(),
                                    put.key(),
                                    put.value(),
                                    put.timeToLiveMillis(),
                                    put.level(),
                                    put.sloppy(),
                                    put.traced(),
                                    null,
                                    List.of())
                            : put));

    private QuorumMutants() {}

    private static @Nullable Consistency oneLess(
            @Nullable Consistency requested, Key key, NodeEnvironment environment) {
        Consistency level = requested == null ? ClusterScenario.CACHE.writeLevel() : requested;
        int owners = environment
                .ring()
                .get()
                .owners(environment.ring().get().partitionOf(key.slot()), ClusterScenario.replicasOf(key))
                .size();
        return switch (level) {
            case Consistency.Count count -> count(count.replicas() - 1);
            case Consistency.Named named ->
                switch (named) {
                    case ANY, ONE, LOCAL_ONE -> named;
                    case TWO -> count(1);
                    case THREE -> count(2);
                    case QUORUM, EACH_QUORUM, SERIAL -> count(owners / 2);
                    case ALL -> count(owners - 1);
                    case LOCAL_QUORUM, LOCAL_SERIAL -> Consistency.LOCAL_ONE;
                };
        };
    }

    private static Consistency count(int owners) {
        return new Consistency.Count(Math.max(1, owners));
    }

    /** Restamps the arriving cell so that it wins against the stored one. */
    private static Cell above(Cell held, Cell arriving) {
        Version version =
                new Version(held.version().timestamp() + 1, held.version().node());
        return switch (arriving) {
            case Cell.Live live -> new Cell.Live(version, live.expiresAtMillis(), live.value());
            case Cell.Tombstone tombstone -> new Cell.Tombstone(version);
        };
    }
}
