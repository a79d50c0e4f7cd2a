package io.murmur.simulation;

import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.spi.Storage;
import io.murmur.spi.Timers.Timer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A small replicated register (after Attiya, Bar-Noy and Dolev 1995) for testing the simulator itself. Every request
 * goes to all replicas. A read writes its result back to a quorum before it replies, and a write that finds a higher
 * version is restamped above it. The checks must detect each optional {@link Bug}.
 */
final class ToyRegister implements SimulatedProcess {

    /** The toy has no hints, purging, idempotent retries, clears, cluster time or eviction. */
    static final ScenarioSettings SETTINGS = new ScenarioSettings(
            0,
            Duration.ofSeconds(3),
            Duration.ofHours(1),
            null,
            false,
            false,
            CacheSizeLimit.Eviction.NONE,
            false,
            false,
            false,
            false,
            false);

    enum Bug {
        NONE,
        ACKNOWLEDGES_BEFORE_DURABLE,
        COUNTS_WRITES_ONE_SHORT,
        SKIPS_READ_REPAIR,
        LETS_THE_ARRIVING_CELL_WIN,
        FORGETS_THE_LAST_FILE,
        NEVER_RESTAMPS,
        IGNORES_EXPIRY
    }

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final NodeEnvironment environment;
    private final Bug bug;
    private final SimulatedStorage storage;
    private final HybridClock hybridClock;
    private final Map<Key, Cell> arrived = new HashMap<>();
    private final Map<Long, Round> rounds = new HashMap<>();
    private long lastId;

    static ProcessFactory factory(Bug bug) {
        return environment -> new ToyRegister(environment, bug);
    }

    /** Returns the scenario with a fixed ring and plain reads and writes. */
    static SeedRunner.Scenario scenario(ProcessFactory factory) {
        return (seed, transcript) -> ClusterScenario.run(
                seed,
                SETTINGS,
                factory,
                context -> new PlainWorkload(context, (world, keys, feedNodes, coordinators) -> List::of),
                transcript);
    }

    private ToyRegister(NodeEnvironment environment, Bug bug) throws IOException {
        this.environment = environment;
        this.bug = bug;
        List<String> files = environment.disk().list("replica");
        if (bug == Bug.FORGETS_THE_LAST_FILE && !files.isEmpty()) {
            environment.disk().delete(files.get(files.size() - 1));
        }
        this.storage = new SimulatedStorage(environment);
        this.hybridClock = new HybridClock(environment.id(), environment.clock(), ClusterScenario.MAX_CLOCK_DRIFT);
        this.hybridClock.observe(new Version(storage.maxTimestamp(), environment.id()));
        this.lastId = environment.random().nextLong() >>> 1;
    }

    @Override
    public void receive(NodeId from, Message message) {
        switch (message) {
            case PeerRequest request -> serve(from, request);
            case PeerReply reply -> {
                Round round = rounds.get(reply.id());
                if (round != null) {
                    round.receive(from, reply);
                }
            }
            case ClientRequest request ->
                coordinate(request, reply -> environment.network().send(from, reply));
            default -> throw new IllegalStateException("unexpected " + message);
        }
    }

    // ---- the replica

    private void serve(NodeId from, PeerRequest request) {
        long id = request.id();
        switch (request) {
            case PeerRequest.Write write -> {
                hybridClock.observe(write.cell().version());
                Consumer<PeerReply> answer = reply -> environment.network().send(from, reply);
                if (bug == Bug.ACKNOWLEDGES_BEFORE_DURABLE) {
                    answer.accept(new PeerReply.WriteReply(id, 1, null));
                    storage.write(write.key(), write.cell(), Durability.FSYNC, outcome -> {});
                } else {
                    storage.write(
                            write.key(),
                            write.cell(),
                            Durability.FSYNC,
                            outcome -> answer.accept(written(write, outcome)));
                }
            }
            case PeerRequest.Read read ->
                storage.read(read.key(), outcome -> environment.network().send(from, readReply(read, outcome)));
            case PeerRequest.PrepareClear ignored -> throw new IllegalStateException("clear is not supported");
            case PeerRequest.Hint ignored -> throw new IllegalStateException("hints are not supported");
            case PeerRequest.ReadDigest ignored -> throw new IllegalStateException("digests are not supported");
            case PeerRequest.Prepare ignored -> throw new IllegalStateException("Paxos is not supported");
            case PeerRequest.Lock ignored -> throw new IllegalStateException("transactions are not supported");
            case PeerRequest.Accept ignored -> throw new IllegalStateException("Paxos is not supported");
        }
    }

    private PeerReply written(PeerRequest.Write write, Storage.WriteOutcome outcome) {
        if (!(outcome instanceof Storage.WriteOutcome.Stored held)) {
            return new PeerReply.Refused(write.id(), 1, new Failure.StorageFailed("full", Failure.Effect.UNKNOWN));
        }
        if (bug == Bug.LETS_THE_ARRIVING_CELL_WIN) {
            arrived.put(write.key(), write.cell());
            return new PeerReply.WriteReply(write.id(), 1, null);
        }
        boolean isTheOneWritten = Cell.compare(held.cell(), write.cell()) == 0 || bug == Bug.NEVER_RESTAMPS;
        return new PeerReply.WriteReply(
                write.id(), 1, isTheOneWritten ? null : held.cell().version());
    }

    private PeerReply readReply(PeerRequest.Read read, Storage.ReadOutcome outcome) {
        Cell cell = outcome instanceof Storage.ReadOutcome.Found found ? found.cell() : null;
        return new PeerReply.ReadReply(read.id(), 1, arrived.getOrDefault(read.key(), cell));
    }

    // ---- the coordinator

    private void coordinate(ClientRequest request, Consumer<ClientReply> reply) {
        switch (request) {
            case ClientRequest.Get get -> read(get.key(), one(get, reply), quorum(get.key(), get.level()));
            case ClientRequest.Put put ->
                write(
                        put(put.value().bytes(), put.timeToLiveMillis()),
                        put.key(),
                        one(put, reply),
                        quorum(put.key(), put.level()));
            case ClientRequest.Delete delete ->
                write(Cell.Tombstone::new, delete.key(), one(delete, reply), quorum(delete.key(), delete.level()));
            case ClientRequest.GetAll all -> {
                Batch batch = new Batch(all.id(), all.keys().size(), reply);
                for (int i = 0; i < all.keys().size(); i++) {
                    Key key = all.keys().get(i);
                    read(key, batch.entry(i), quorum(key, all.level()));
                }
            }
            case ClientRequest.PutAll all -> {
                Batch batch = new Batch(all.id(), all.entries().size(), reply);
                for (int i = 0; i < all.entries().size(); i++) {
                    ClientRequest.PutEntry entry = all.entries().get(i);
                    Quorum quorum = quorum(entry.key(), all.level());
                    write(put(entry.value().bytes(), all.timeToLiveMillis()), entry.key(), batch.entry(i), quorum);
                }
            }
            case ClientRequest.DeleteAll ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.AtomicUpdate ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.AcquireTag ignored -> throw new IllegalStateException("tags are not supported");
            case ClientRequest.Clear ignored -> throw new IllegalStateException("clear is not supported");
            case ClientRequest.ManageCache ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.Transfer ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.BulkPut ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.GetKeys _, ClientRequest.CountKeys _, ClientRequest.Script _ ->
                throw new IllegalStateException("not used in this simulation");
            case ClientRequest.PubSub ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.GetChanges ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.GetInvalidations ignored ->
                throw new IllegalStateException("not used in this simulation");
            case ClientRequest.Commit ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.Preview ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.View ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientRequest.GetRing ignored -> throw new IllegalStateException("not used in this simulation");
        }
    }

    private Quorum quorum(Key key, @Nullable Consistency level) {
        return Quorum.of(
                Objects.requireNonNull(level),
                key,
                environment.id(),
                environment.ring().get(),
                ClusterScenario.replicasOf(key));
    }

    private static Consumer<Result> one(ClientRequest request, Consumer<ClientReply> reply) {
        return result -> reply.accept(new ClientReply.One(request.id(), 1, result));
    }

    private Function<Version, Cell> put(byte[] value, long timeToLiveMillis) {
        long expiresAtMillis =
                timeToLiveMillis <= 0 ? Cell.NEVER : environment.clock().wallMillis() + timeToLiveMillis;
        return version -> new Cell.Live(version, expiresAtMillis, TypedValue.string(value));
    }

    private void write(Function<Version, Cell> cell, Key key, Consumer<Result> callback, Quorum quorum) {
        new Write(key, cell, quorum, callback).start();
    }

    private void read(Key key, Consumer<Result> callback, Quorum quorum) {
        new Read(key, quorum, callback).start();
    }

    /** Sends a request to all replicas and collects their replies. */
    private abstract class Round {
        final Key key;
        final Quorum quorum;
        private final Consumer<Result> callback;
        final Set<NodeId> replicas;
        final Timer deadline;
        long id;

        Round(Key key, Quorum quorum, Consumer<Result> callback) {
            this.key = key;
            this.quorum = quorum;
            this.callback = callback;
            Ring ring = environment.ring().get();
            this.replicas =
                    new LinkedHashSet<>(ring.owners(ring.partitionOf(key.slot()), ClusterScenario.replicasOf(key)));
            this.deadline = environment.timers().after(TIMEOUT, () -> complete(failed()));
        }

        private Result failed() {
            return new ClientReply.Failed(new Failure.Timeout(0, quorum.total(), Failure.Effect.UNKNOWN));
        }

        void broadcast(Function<Long, PeerRequest> request) {
            rounds.remove(id);
            id = lastId++;
            rounds.put(id, this);
            PeerRequest message = request.apply(id);
            replicas.forEach(owner -> environment.network().send(owner, message));
        }

        long deadlineNanos() {
            return environment.clock().monotonicNanos() + TIMEOUT.toNanos();
        }

        void complete(Result result) {
            rounds.remove(id);
            deadline.cancel();
            callback.accept(result);
        }

        boolean hasQuorum(Set<NodeId> responders, int missing) {
            Map<String, Integer> regions = new HashMap<>();
            for (NodeId node : responders) {
                String region = Objects.requireNonNull(environment.ring().get().member(node))
                        .region();
                regions.merge(region, 1, Integer::sum);
            }
            return responders.size() >= Math.max(1, quorum.total() - missing)
                    && quorum.perRegion().entrySet().stream()
                            .allMatch(entry ->
                                    regions.getOrDefault(entry.getKey(), 0) >= Math.max(1, entry.getValue() - missing));
        }

        abstract void receive(NodeId from, PeerReply reply);
    }

    private final class Write extends Round {
        private final Function<Version, Cell> stamped;
        private final Set<NodeId> holders = new LinkedHashSet<>();
        private @Nullable Version version;

        Write(Key key, Function<Version, Cell> stamped, Quorum quorum, Consumer<Result> callback) {
            super(key, quorum, callback);
            this.stamped = stamped;
        }

        void start() {
            holders.clear();
            version = hybridClock.stamp();
            Cell cell = stamped.apply(version);
            broadcast(round -> new PeerRequest.Write(round, 1, deadlineNanos(), key, cell));
        }

        @Override
        void receive(NodeId from, PeerReply reply) {
            if (reply instanceof PeerReply.WriteReply written) {
                if (written.superseding() != null) {
                    hybridClock.observe(written.superseding());
                    start();
                    return;
                }
                holders.add(from);
                int missing = bug == Bug.COUNTS_WRITES_ONE_SHORT ? 1 : 0;
                if (hasQuorum(holders, missing)) {
                    complete(new ClientReply.Written(
                            Objects.requireNonNull(version), holders.size(), quorum.total(), 0));
                }
            }
        }
    }

    private final class Read extends Round {
        private final Map<NodeId, PeerReply.ReadReply> replies = new LinkedHashMap<>();
        private final Set<NodeId> holders = new LinkedHashSet<>();
        private @Nullable Cell newest;
        private boolean repairing;

        Read(Key key, Quorum quorum, Consumer<Result> callback) {
            super(key, quorum, callback);
        }

        void start() {
            broadcast(round -> new PeerRequest.Read(round, 1, deadlineNanos(), key));
        }

        @Override
        void receive(NodeId from, PeerReply reply) {
            switch (reply) {
                case PeerReply.ReadReply readReply
                when !repairing -> {
                    replies.put(from, readReply);
                    if (hasQuorum(replies.keySet(), 0)) {
                        decide();
                    }
                }
                case PeerReply.WriteReply ignored
                when repairing -> {
                    holders.add(from);
                    if (hasQuorum(holders, 0)) {
                        answer();
                    }
                }
                default -> {}
            }
        }

        private void decide() {
            for (PeerReply.ReadReply answer : replies.values()) {
                newest = Cell.merge(newest, answer.cell());
            }
            Cell found = newest;
            boolean agreed = replies.values().stream().allMatch(answer -> Objects.equals(answer.cell(), found));
            if (agreed || found == null || bug == Bug.SKIPS_READ_REPAIR) {
                answer();
            } else {
                repairing = true;
                broadcast(round -> new PeerRequest.Write(round, 1, deadlineNanos(), key, found));
            }
        }

        private void answer() {
            Cell.Live live = bug == Bug.IGNORES_EXPIRY
                    ? newest instanceof Cell.Live held ? held : null
                    : Cell.visible(newest, environment.clock().wallMillis());
            complete(new ClientReply.Value(live, newest == null ? null : newest.version(), replies.size()));
        }
    }

    private static final class Batch {
        private final long id;
        private final @Nullable Result[] results;
        private final Consumer<ClientReply> reply;
        private int missing;

        Batch(long id, int size, Consumer<ClientReply> reply) {
            this.id = id;
            this.results = new Result[size];
            this.reply = reply;
            this.missing = size;
        }

        Consumer<Result> entry(int index) {
            return result -> {
                results[index] = result;
                if (--missing == 0) {
                    List<Result> all = new ArrayList<>();
                    Arrays.stream(results).forEach(each -> all.add(Objects.requireNonNull(each)));
                    reply.accept(new ClientReply.Many(id, 1, all));
                }
            };
        }
    }
}
