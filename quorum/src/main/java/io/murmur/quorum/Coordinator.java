package io.murmur.quorum;

import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Trace;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.Caller;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.lock.PermitCoordinator;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.read.ReadCoordinator;
import io.murmur.quorum.write.WriteCoordinator;
import io.murmur.quorum.write.WriteOptions;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.timing.WaitRecorder;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches each key of a client's request to the {@link ReadCoordinator}, the {@link WriteCoordinator} or the {@link
 * CasCoordinator}, and builds the reply.
 *
 * <p>Any node can coordinate any request. It need not be a replica of the key.
 */
final class Coordinator {

    private final CallContext context;
    private final ReadCoordinator reads;
    private final WriteCoordinator writes;
    private final CasCoordinator atomics;
    private final PermitCoordinator permits;
    private final TagCoordinator tags;

    Coordinator(CallContext context, ReadCoordinator reads, WriteCoordinator writes, CasCoordinator atomics) {
        this.context = context;
        this.reads = reads;
        this.writes = writes;
        this.atomics = atomics;
        this.permits = new PermitCoordinator(context, atomics);
        this.tags = new TagCoordinator(context, reads, atomics);
    }

    void coordinate(ClientRequest request, long sinceNanos, Requester requester, Consumer<ClientReply> reply) {
        long id = request.id();
        WaitRecorder waits = requester.waits();
        switch (request) {
            case ClientRequest.Get get ->
                reads.get(get, get.key(), get.level(), caller(id, waits, get.traced(), reply));
            case ClientRequest.Put it -> {
                WriteOptions options = new WriteOptions(
                        sinceNanos, it.deadlineNanos(), requester, it.level(), it.sloppy(), it.origin());
                Caller caller = caller(id, waits, it.traced(), reply);
                writes.put(options, it.key(), it.value(), it.tags(), it.timeToLiveMillis(), caller);
            }
            case ClientRequest.Delete it -> {
                WriteOptions options = new WriteOptions(
                        sinceNanos, it.deadlineNanos(), requester, it.level(), it.sloppy(), it.origin());
                writes.delete(options, it.key(), caller(id, waits, it.traced(), reply));
            }
            case ClientRequest.GetAll all -> getAll(all, requester, reply);
            case ClientRequest.BulkPut all -> bulkPut(all, sinceNanos, requester, reply);
            case ClientRequest.PutAll all -> putAll(all, sinceNanos, requester, reply);
            case ClientRequest.DeleteAll all -> deleteAll(all, sinceNanos, requester, reply);
            case ClientRequest.AtomicUpdate change
            when change.operation() instanceof PermitOperation operation ->
                permits.coordinate(change, operation, caller(id, waits, change.traced(), reply));
            case ClientRequest.AtomicUpdate change ->
                atomics.update(change, requester, caller(id, waits, change.traced(), reply));
            case ClientRequest.AcquireTag acquire -> tags.acquire(acquire, caller(id, waits, false, reply));
            case ClientRequest.Clear clear ->
                writes.clear(
                        clear,
                        sinceNanos,
                        requester,
                        result -> reply.accept(
                                new ClientReply.One(id, context.ring().epoch(), result)));

            case ClientRequest.GetRing ignored -> {
                Ring ring = context.ring();
                reply.accept(new ClientReply.RingReply(
                        id,
                        ring.epoch(),
                        ring,
                        context.wallMillis(),
                        context.environment().clock().leadMillis()));
            }
            default -> throw new IllegalStateException("not a shard-level request: " + request);
        }
    }

    private void getAll(ClientRequest.GetAll all, Requester requester, Consumer<ClientReply> reply) {
        List<Key> keys = all.keys();
        MultiKeyReply batch = multiKeyReply(all.id(), keys.size(), requester.waits(), reply);
        SnapshotRead snapshot = requester instanceof SnapshotRead read ? read : null;
        context.environment().storage().prefetch(keys);
        for (int i = 0; i < keys.size(); i++) {
            reads.get(all, keys.get(i), all.level(), batch.entry(i, snapshot));
        }
    }

    private void putAll(ClientRequest.PutAll all, long sinceNanos, Requester requester, Consumer<ClientReply> reply) {
        List<ClientRequest.PutEntry> entries = all.entries();
        MultiKeyReply batch = multiKeyReply(all.id(), entries.size(), requester.waits(), reply);
        context.environment().storage().prefetch(all.keys());
        WriteOptions options =
                new WriteOptions(sinceNanos, all.deadlineNanos(), requester, all.level(), all.sloppy(), all.origin());
        for (int i = 0; i < entries.size(); i++) {
            ClientRequest.PutEntry entry = entries.get(i);
            writes.put(options, entry.key(), entry.value(), all.tags(), all.timeToLiveMillis(), batch.entry(i));
        }
    }

    private void bulkPut(ClientRequest.BulkPut all, long sinceNanos, Requester requester, Consumer<ClientReply> reply) {
        MultiKeyReply batch = multiKeyReply(all.id(), all.entries().size(), requester.waits(), reply);
        WriteOptions options =
                new WriteOptions(sinceNanos, all.deadlineNanos(), requester, all.level(), false, all.origin());
        for (int i = 0; i < all.entries().size(); i++) {
            writes.put(options, all.entries().get(i), batch.entry(i));
        }
    }

    private void deleteAll(
            ClientRequest.DeleteAll all, long sinceNanos, Requester requester, Consumer<ClientReply> reply) {
        MultiKeyReply batch = multiKeyReply(all.id(), all.keys().size(), requester.waits(), reply);
        WriteOptions options =
                new WriteOptions(sinceNanos, all.deadlineNanos(), requester, all.level(), all.sloppy(), all.origin());
        for (int i = 0; i < all.keys().size(); i++) {
            writes.delete(options, all.keys().get(i), batch.entry(i));
        }
    }

    /** Returns the callback that turns the result of a single-key request into its reply. */
    private Caller caller(long id, WaitRecorder waits, boolean traced, Consumer<ClientReply> reply) {
        return new Caller() {
            @Override
            public void complete(ClientReply.Result result, @Nullable TraceRecorder recorder) {
                Trace trace = traced && recorder != null ? recorder.snapshot() : null;
                reply.accept(new ClientReply.One(id, context.ring().epoch(), result, trace));
            }

            @Override
            public boolean isTraced() {
                return traced;
            }

            @Override
            public WaitRecorder waits() {
                return waits;
            }
        };
    }

    private MultiKeyReply multiKeyReply(long id, int size, WaitRecorder waits, Consumer<ClientReply> reply) {
        return new MultiKeyReply(
                size,
                context.settings().maxReplyBytes(),
                waits,
                results -> reply.accept(new ClientReply.Many(id, context.ring().epoch(), results)));
    }
}
