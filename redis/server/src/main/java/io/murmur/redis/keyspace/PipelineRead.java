package io.murmur.redis.keyspace;

import com.google.common.collect.Iterables;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.backend.DataBackend;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.PipelineSnapshot;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.SnapshotRead;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Reads a {@link PipelineSnapshot} in the first two rounds of a {@link SnapshotRead}. It takes no locks: if a key changes
 * between the rounds, the snapshot ends before that key. Confined to the connection's event loop.
 */
final class PipelineRead {
    private final ClusterKeyspace keyspace;
    private final DataBackend data;
    private final CommandCall call;
    private final List<Key> keys;
    private final Consumer<PipelineSnapshot> callback;

    PipelineRead(
            ClusterKeyspace keyspace,
            DataBackend data,
            CommandCall call,
            List<byte[]> names,
            Consumer<PipelineSnapshot> callback) {
        this.keyspace = keyspace;
        this.data = data;
        this.call = call;
        this.keys = keyspace.keys(call, names);
        this.callback = callback;
    }

    void start() {
        if (call.levels().readsOneReplica(call.cache())) {
            read(call, keys, true, results -> complete(results, false));
        } else if (Iterables.all(keys, keys.getFirst()::equals)) {
            read(call, keys.subList(0, 1), true, this::onOnlyKeyRead);
        } else {
            SnapshotRead proof = data.startSnapshotRead(0, call, keyspace.wallMillis(call));
            read(proof, keys, true, first -> onFirstRound(proof, first));
        }
    }

    private void onOnlyKeyRead(List<Result> one) {
        if (Iterables.getFirst(one, null) instanceof ClientReply.Value value) {
            keys.subList(1, keys.size()).forEach(key -> data.countRead(key, value.cell() != null));
        }
        complete(one.isEmpty() ? one : Collections.nCopies(keys.size(), one.getFirst()), false);
    }

    private void onFirstRound(SnapshotRead proof, List<Result> first) {
        // A failed key is not read again, because it may take another timeout.
        List<Key> readable = new ArrayList<>(0);
        if (proof.endRound(data.ring().epoch()) != SnapshotRead.Next.RETURN) {
            IntStream.range(0, first.size())
                    .filter(index -> first.get(index) instanceof ClientReply.Value)
                    .forEach(index -> readable.add(keys.get(index)));
        }
        if (readable.size() <= 1) {
            complete(first, false);
            return;
        }
        read(call, readable, false, second -> {
            Iterator<Result> again = second.iterator();
            List<Result> unchanged = before(
                    first,
                    result -> result instanceof ClientReply.Value value
                            && !(again.hasNext() && isSame(value, again.next())));
            complete(unchanged, unchanged.size() < first.size());
        });
    }

    private static boolean isSame(ClientReply.Value first, Result second) {
        return second instanceof ClientReply.Value value
                && Objects.equals(first.seen(), value.seen())
                && Objects.equals(first.cell(), value.cell());
    }

    /** Reads keys, and passes on the results of as many as fit into one reply. */
    private void read(Requester requester, List<Key> wanted, boolean countsAsAccess, Consumer<List<Result>> onRead) {
        ClientRequest request = new ClientRequest.GetAll(
                0, 0, keyspace.readDeadline(call), wanted, call.levels().requestedRead(call.cache()), countsAsAccess);
        keyspace.dispatch(
                call,
                requester,
                request,
                reply -> onRead.accept(
                        before(((ClientReply.Many) reply).results(), ClientReply.Failed.REPLY_FULL::equals)));
    }

    /** Returns the results before the first one that passes a test. */
    private static List<Result> before(List<Result> results, Predicate<Result> isEnd) {
        int end = Iterables.indexOf(results, isEnd::test);
        return end < 0 ? results : results.subList(0, end);
    }

    private void complete(List<Result> results, boolean isContended) {
        callback.accept(new PipelineSnapshot(call.levels(), keys, results, keyspace.wallMillis(call), isContended));
    }
}
