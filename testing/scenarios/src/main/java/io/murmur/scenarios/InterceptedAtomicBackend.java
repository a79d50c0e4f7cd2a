package io.murmur.scenarios;

import io.murmur.datatypes.page.AtomicBackend;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.Loop;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Applies a mutant to the requests of a page store, and lets tests delay them.
 *
 * @param gate receives each internal request or step, and the task that sends it
 */
record InterceptedAtomicBackend(AtomicBackend cluster, Mutation mutation, BiConsumer<Object, Runnable> gate)
        implements AtomicBackend {
    @Override
    public Ring ring() {
        return mutation.mutatePageRing(cluster.ring());
    }

    @Override
    public Loop loopOf(Key key) {
        return cluster.loopOf(key);
    }

    @Override
    public boolean wasIsolatedSince(long nanos) {
        return cluster.wasIsolatedSince(nanos);
    }

    @Override
    public boolean isFull(Key key) {
        return cluster.isFull(key);
    }

    @Override
    public void call(Key key, ClientRequest request, WaitRecorder waits, Consumer<ClientReply> callback) {
        gate.accept(request, () -> cluster.call(key, mutation.mutatePageRequest(request), waits, callback));
    }

    @Override
    @SuppressWarnings("unchecked") // A mutant replaces a step with one of the same result type.
    public <R> void step(
            Key key,
            Consistency level,
            long deadlineNanos,
            UpdateFunction<R> step,
            WaitRecorder waits,
            Consumer<CasOutcome<R>> callback) {
        gate.accept(
                step,
                () -> cluster.step(
                        key,
                        mutation.mutatePageStepLevel(step, level),
                        deadlineNanos,
                        (UpdateFunction<R>) mutation.mutateStep(step),
                        waits,
                        callback));
    }

    @Override
    public <R> void submit(AtomicRequest<R> request, Executor callerLoop, Consumer<CasOutcome<R>> callback) {
        AtomicRequest<R> mutated = switch (request) {
            case AtomicRequest.OneKey<R> it ->
                new AtomicRequest.OneKey<>(
                        it.key(),
                        it.level(),
                        it.sinceNanos(),
                        it.deadlineNanos(),
                        it.origin(),
                        it.requester(),
                        // Only the sweeper changes keys at this level.
                        it.level().equals(Consistency.EACH_QUORUM)
                                ? mutation.mutateSweeperChange(it.function())
                                : mutation.mutatePagedChange(it.function()));
            case AtomicRequest.Transaction<R> it ->
                new AtomicRequest.Transaction<>(
                        it.keys(),
                        it.level(),
                        it.sinceNanos(),
                        it.deadlineNanos(),
                        mutation.mutateRequester(it.requester()),
                        mutation.mutateTransaction(it.function()));
        };
        cluster.submit(mutated, callerLoop, callback);
    }
}
