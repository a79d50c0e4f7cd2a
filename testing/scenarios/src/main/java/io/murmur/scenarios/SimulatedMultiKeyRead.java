package io.murmur.scenarios;

import io.murmur.engine.Engine;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.SnapshotRead;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Runs the rounds of a {@link SnapshotRead}, as the Redis port does. Use it only on the node's first event loop. */
final class SimulatedMultiKeyRead {

    private final MurmurProcess process;
    private final Engine engine;
    private final Mutation mutation;
    private final List<Key> keys;
    private final Duration timeout;
    private final Consumer<CasOutcome<List<Cell>>> callback;
    private final SnapshotRead snapshot;
    private final long startEpoch;
    private final Cell[] found;

    SimulatedMultiKeyRead(
            MurmurProcess process,
            Mutation mutation,
            List<Key> keys,
            Duration timeout,
            Consumer<CasOutcome<List<Cell>>> callback) {
        this.process = process;
        this.engine = process.engine();
        this.mutation = mutation;
        this.keys = keys;
        this.timeout = timeout;
        this.callback = callback;
        this.snapshot = engine.startSnapshotRead(
                keys.size(),
                Requester.UNKNOWN,
                mutation.mutateSnapshotMillis(engine.clock().wallMillis()));
        this.startEpoch = epoch();
        this.found = new Cell[keys.size()];
    }

    private long epoch() {
        return Objects.requireNonNull(engine.ring()).epoch();
    }

    /** Reads the keys of the current round from an index on, and continues until there is a result. */
    void continueFrom(int index) {
        read(index, keys.size(), () -> {
            switch (endRound()) {
                case RETURN -> callback.accept(new CasOutcome.Done<>(List.of(found), null, 0));
                case READ_AGAIN -> continueFrom(0);
                case USE_TRANSACTION ->
                    process.transact(
                            keys,
                            timeout,
                            view -> CompletableFuture.completedFuture(
                                    keys.stream().map(view::get).toList()),
                            callback);
            }
        });
    }

    SnapshotRead.Next endRound() {
        return mutation.endRound(snapshot, startEpoch, epoch());
    }

    /** Reads the keys from {@code from} to {@code to} (exclusive) in one request. A failure ends the whole read. */
    void read(int from, int to, Runnable onSuccess) {
        long now = process.monotonicNanos();
        ClientRequest request =
                new ClientRequest.GetAll(0, 0, now + timeout.toNanos(), keys.subList(from, to), Consistency.QUORUM);
        engine.call(request, now, snapshot, engine.shards().getFirst().loop(), reply -> {
            for (int index = from; index < to; index++) {
                ClientReply.Result result = ((ClientReply.Many) reply).results().get(index - from);
                if (!(result instanceof ClientReply.Value value)) {
                    callback.accept(new CasOutcome.Failed<>(((ClientReply.Failed) result).failure()));
                    return;
                }
                snapshot.add(index, value);
                found[index] = value.cell() == null ? new Cell.Tombstone(Version.ZERO) : value.cell();
            }
            onSuccess.run();
        });
    }
}
