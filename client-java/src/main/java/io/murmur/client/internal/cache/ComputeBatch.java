package io.murmur.client.internal.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.murmur.client.MurmurException;
import io.murmur.client.internal.cache.Computation.Run;
import io.murmur.client.internal.connection.Futures;
import io.murmur.model.TypedValue;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at several updates of a target: a serial read, their functions one after another, and one conditional
 * write. All members have started before the read, so each can be ordered at the read or at the write. Only a write
 * that had no effect is repeated. The steps run one after another, on any threads.
 */
final class ComputeBatch {

    /** How long the first member that writes waits for the functions of the others, at most. */
    private static final long MAX_GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    enum Outcome {
        DONE,
        /** Another writer has changed the target. */
        CONFLICT,
        /** The write has failed without an effect, and any of the members may be the cause. */
        REJECTED
    }

    private final Computation<?> first;
    private final Iterator<Computation<?>> remaining;

    /** The members whose outcomes depend on the write. */
    private final SequencedMap<Computation<?>, Run> pending = new LinkedHashMap<>();

    private final CompletableFuture<Boolean> gatherEnd = new CompletableFuture<>();
    private Optional<TypedValue> value = Optional.empty();

    ComputeBatch(List<Computation<?>> members) {
        this.first = members.getFirst();
        this.remaining = members.iterator();
    }

    /** Completes the members that it can, and leaves the others for a later batch. The future never fails. */
    CompletableFuture<Outcome> run() {
        // Leave time for the write. Otherwise, in an overloaded queue, every update would read and none would write.
        if (!first.claim(2)) {
            return completedFuture(Outcome.DONE);
        }
        return completedFuture(first.target())
                .thenCompose(target -> target.read(first.optionsUntil(first.deadlineNanos())))
                .thenCompose(stored -> {
                    first.unclaim();
                    value = stored;
                    return runNext().thenCompose(_ -> write(stored));
                })
                .exceptionally(failure -> {
                    first.future().completeExceptionally(Futures.unwrap(failure));
                    return Outcome.DONE;
                });
    }

    private CompletableFuture<Boolean> runNext() {
        // A value that is removed and stored again gets a new TTL, which one write cannot express.
        if (!remaining.hasNext() || gatherEnd.isDone() || (!pending.isEmpty() && value.isEmpty())) {
            return completedFuture(true);
        }
        Computation<?> member = remaining.next();
        CompletableFuture<Optional<Run>> run = member.run(value);
        gatherEnd.thenRun(() -> run.complete(Optional.empty()));
        return run.thenCompose(outcome -> {
            outcome.ifPresent(done -> add(member, done));
            return runNext();
        });
    }

    private void add(Computation<?> member, Run run) {
        if (pending.isEmpty() && !run.isWrite()) {
            run.report().run();
        } else if (member.claim(1)) {
            if (pending.isEmpty() && remaining.hasNext()) {
                long nanos = Math.min(MAX_GATHER_NANOS, member.reserveNanos() / 2);
                gatherEnd.completeOnTimeout(true, nanos, TimeUnit.NANOSECONDS);
            }
            pending.put(member, run);
            value = run.value();
        }
    }

    private CompletableFuture<Outcome> write(Optional<TypedValue> stored) {
        gatherEnd.cancel(false);
        if (pending.isEmpty()) {
            return completedFuture(Outcome.DONE);
        }
        long base = first.deadlineNanos();
        long deadlineNanos = base
                + pending.keySet().stream()
                        .mapToLong(member -> member.deadlineNanos() - base)
                        .min()
                        .orElseThrow();
        return completedFuture(first.target())
                .thenCompose(target -> target.write(stored, value, first.optionsUntil(deadlineNanos)))
                .handle(this::onWritten);
    }

    private Outcome onWritten(@Nullable Boolean isApplied, @Nullable Throwable failure) {
        if (failure != null) {
            Throwable cause = Futures.unwrap(failure);
            if (pending.size() > 1 && cause instanceof MurmurException e && e.effect() == MurmurException.Effect.NONE) {
                pending.keySet().forEach(Computation::unclaim);
                return Outcome.REJECTED;
            }
            pending.keySet().forEach(member -> member.future().completeExceptionally(cause));
            return Outcome.DONE;
        }
        if (Boolean.TRUE.equals(isApplied)) {
            pending.values().forEach(run -> run.report().run());
            return Outcome.DONE;
        }
        for (Computation<?> member : pending.keySet()) {
            member.countConflict();
            member.unclaim();
        }
        return Outcome.CONFLICT;
    }
}
