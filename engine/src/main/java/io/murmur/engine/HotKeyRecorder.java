package io.murmur.engine;

import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.spi.Requester;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the keys of one Java client connection's requests, and the conflicts that their replies report. Only the node
 * that receives a request from its client counts it. Call {@link #call} only on the sketch's event loop.
 */
public record HotKeyRecorder(Receiver delegate, HotKeySketch sketch, Clock clock) implements Receiver.Forwarding {

    @Override
    public void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        // Test for reads first: they are the cheapest requests, and a pattern switch would cost more than updating the
        // sketch.
        if (request instanceof ClientRequest.Get get) {
            sketch.onAccess(get.key(), false, sinceNanos);
        } else {
            countKeys(request, sinceNanos);
        }
        delegate.call(
                request,
                sinceNanos,
                requester,
                callerLoop,
                mayConflict(request) ? countingConflict(request, reply) : reply);
    }

    private void countKeys(ClientRequest request, long nowNanos) {
        switch (request) {
            case ClientRequest.Put put -> sketch.onAccess(put.key(), true, nowNanos);
            case ClientRequest.View view -> countKeys(view, nowNanos);
            case ClientRequest.OneKey one -> sketch.onAccess(one.key(), one.isWrite(), nowNanos);
            case ClientRequest.GetAll all -> countAll(all.keys(), false, nowNanos);
            case ClientRequest.DeleteAll all -> countAll(all.keys(), true, nowNanos);
            case ClientRequest.PutAll all ->
                all.entries().forEach(entry -> sketch.onAccess(entry.key(), true, nowNanos));
            case ClientRequest.BulkPut all -> countAll(all.keys(), true, nowNanos);
            case ClientRequest.Transfer transfer ->
                sketch.onAccess(transfer.key(), transfer.step().isUpload(), nowNanos);
            // A transaction sends each operation up to twice, as a preview and in the commit. Count reads in the
            // preview, and writes in the commit.
            case ClientRequest.Preview preview -> {
                if (!preview.requests().getLast().isWrite()) {
                    sketch.onAccess(preview.key(), false, nowNanos);
                }
            }
            case ClientRequest.Commit commit -> {
                for (ClientRequest.Step step : commit.steps()) {
                    if (step.request().isWrite()) {
                        sketch.onAccess(step.request().key(), true, nowNanos);
                    }
                }
            }
            // A tag's record is not an application's key.
            case ClientRequest.AcquireTag ignored -> {}
            case ClientRequest.CacheWide ignored -> {}
            case ClientRequest.NodeWide ignored -> {}
        }
    }

    private void countAll(List<Key> keys, boolean isWrite, long nowNanos) {
        for (Key key : keys) {
            sketch.onAccess(key, isWrite, nowNanos);
        }
    }

    /** Counts the key of a view's operation, and the further keys that its elements name. */
    private void countKeys(ClientRequest.View view, long nowNanos) {
        Opcode type = view.operation().type();

        if (type != Opcode.SET_COMBINE) {
            sketch.onAccess(view.key(), view.isWrite(), nowNanos);
        }
        boolean isMove = type == Opcode.QUEUE_DEAD_LETTER;
        List<ViewElement> elements = view.operation().otherKeys();
        for (int index = 0; index < elements.size(); index++) {
            long weight = sketch.sampleAccess(nowNanos);
            if (weight > 0) {
                sketch.addSample(view.key().cache(), elements.get(index).name(), isMove, weight, nowNanos);
            }
        }
    }

    private static boolean mayConflict(ClientRequest request) {
        return request instanceof ClientRequest.Commit
                || (request instanceof ClientRequest.AtomicUpdate update
                        && (update.operation() instanceof AtomicOperation.AcquireLease
                                || update.operation() instanceof AtomicOperation.CompareAndSet));
    }

    private Consumer<ClientReply> countingConflict(ClientRequest request, Consumer<ClientReply> reply) {
        return response -> {
            Key key = response instanceof ClientReply.One one ? conflictingKey(request, one.result()) : null;
            if (key != null) {
                sketch.onConflict(key, clock.monotonicNanos());
            }
            reply.accept(response);
        };
    }

    private static @Nullable Key conflictingKey(ClientRequest request, ClientReply.Result result) {
        if (request instanceof ClientRequest.Commit commit && result instanceof ClientReply.Conflict(int step)) {
            // Check the index: a stored result is returned for a repeated commit id, and a client may have reused that
            // id with other steps.
            return step < commit.steps().size()
                    ? commit.steps().get(step).request().key()
                    : null;
        }
        return request instanceof ClientRequest.AtomicUpdate update
                        && result instanceof ClientReply.Changed changed
                        && !changed.applied()
                ? update.key()
                : null;
    }
}
