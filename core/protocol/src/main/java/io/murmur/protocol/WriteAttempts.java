package io.murmur.protocol;

import io.murmur.protocol.ClientReply.Elements.KeyEffect;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure.Effect;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which version each attempt of a client's write carries, and which replies count. The caller decides when and
 * where to send an attempt, so none of these rules depends on time. They apply to each key of a batch separately. Not
 * thread-safe.
 *
 * <ul>
 *   <li>A {@linkplain Failure.Superseded superseded} plain write gets a higher version. Only replies for that version
 *       count afterwards: if an older one completed the write, the newer cell could overwrite a later write.
 *   <li>A superseded Paxos operation gets a higher version, and thus a new id, only if no attempt with the old one can
 *       take effect.
 *   <li>Replicas do not record a first attempt that changes nothing. Its result therefore does not count while a retry
 *       can take effect.
 * </ul>
 */
public final class WriteAttempts {

    private static final Failed NO_REPLY = timeout(Effect.UNKNOWN);

    /** One request of the write. */
    public static final class Attempt {
        private final ClientRequest request;
        private final List<KeyWrite> writes;

        private Attempt(ClientRequest request, List<KeyWrite> writes) {
            this.request = request;
            this.writes = writes;
        }

        public ClientRequest request() {
            return request;
        }
    }

    /** The write of one key with one version. A restamp replaces it, so older attempts cannot change the result. */
    private static final class KeyWrite {
        final IdempotencyKey origin;

        /** The number of attempts that are not known to have had no effect. */
        int inDoubt;

        /** The sequence number of the latest attempt. */
        int lastAttempt;

        Result result = NO_REPLY;
        Failure.@Nullable Superseded superseded;

        /** The late result of an atomic operation that the replicas may not have recorded. */
        @Nullable
        Result unrecorded;

        KeyWrite(IdempotencyKey origin) {
            this.origin = origin;
        }

        boolean hasSucceeded() {
            return !(result instanceof Failed);
        }

        boolean canRestamp() {
            return superseded != null && !hasSucceeded() && (superseded.effect() == Effect.UNKNOWN || inDoubt == 0);
        }
    }

    private final IdempotencyKey first;
    private final boolean isAtomic;
    private final LongUnaryOperator timestampAbove;

    /** The current write of each key, in request order. A request that is not a batch has one. */
    private final List<KeyWrite> writes = new ArrayList<>(1);

    private int attempts;

    /**
     * Creates the state of a write that has not been sent yet.
     *
     * @param isAtomic whether an attempt can succeed without changing anything
     * @param timestampAbove returns an unused timestamp that is higher than its argument
     */
    public WriteAttempts(IdempotencyKey first, boolean isAtomic, LongUnaryOperator timestampAbove) {
        this.first = first;
        this.isAtomic = isAtomic;
        this.timestampAbove = timestampAbove;
    }

    /** Returns whether the next attempt will have a higher version. It should then be sent without a backoff. */
    public boolean canRestamp() {
        for (KeyWrite write : writes) {
            if (write.canRestamp()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Starts the next attempt. A request has one version, so the keys of a batch take turns if their versions differ.
     *
     * @param requests creates the request for all keys
     */
    public Attempt next(Function<IdempotencyKey, ClientRequest> requests) {
        if (attempts == 0) {
            ClientRequest request = requests.apply(first);
            for (int i = keyCount(request); i > 0; i--) {
                writes.add(new KeyWrite(first));
            }
            return start(request, List.copyOf(writes));
        }
        IdempotencyKey origin = canRestamp() ? restamp() : leastRecentlySent();
        List<Integer> indexes = new ArrayList<>();
        for (int i = 0; i < writes.size(); i++) {
            if (!writes.get(i).hasSucceeded() && writes.get(i).origin.equals(origin)) {
                indexes.add(i);
            }
        }
        List<KeyWrite> sent = indexes.stream().map(writes::get).toList();
        boolean isRetry = sent.stream().anyMatch(write -> write.inDoubt > 0);
        return start(subset(requests.apply(isRetry ? origin.asRetry() : origin), indexes), sent);
    }

    private Attempt start(ClientRequest request, List<KeyWrite> sent) {
        attempts++;
        for (KeyWrite write : sent) {
            write.inDoubt++;
            write.lastAttempt = attempts;
        }
        return new Attempt(request, sent);
    }

    private IdempotencyKey restamp() {
        long highest = 0;
        for (KeyWrite write : writes) {
            Failure.Superseded superseded = write.superseded;
            if (superseded != null && write.canRestamp()) {
                highest = Math.max(highest, write.origin.version().timestamp());
                highest = Math.max(highest, superseded.version().timestamp());
            }
        }
        IdempotencyKey origin = first.restamped(timestampAbove.applyAsLong(highest));
        writes.replaceAll(write -> write.canRestamp() ? new KeyWrite(origin) : write);
        return origin;
    }

    private IdempotencyKey leastRecentlySent() {
        return writes.stream()
                .filter(write -> !write.hasSucceeded())
                .min(Comparator.comparingInt(write -> write.lastAttempt))
                .map(write -> write.origin)
                .orElse(first);
    }

    /** Records that no node has received an attempt. */
    public void onNotSent(Attempt attempt) {
        attempt.writes.forEach(write -> write.inDoubt--);
    }

    /**
     * Records the reply to the latest attempt. Returns the reply that the application gets unless another attempt
     * follows. It covers all keys, and has a timeout for each one that is superseded.
     */
    public ClientReply onReply(Attempt attempt, ClientReply reply) {
        recordReply(attempt, reply, false);
        return combined(reply);
    }

    /**
     * Records the reply to an earlier attempt. Returns the final reply if the write has now succeeded, or else null.
     */
    public @Nullable ClientReply onLateReply(Attempt attempt, ClientReply reply) {
        recordReply(attempt, reply, true);
        return writes.stream().allMatch(KeyWrite::hasSucceeded) ? combined(reply) : null;
    }

    private void recordReply(Attempt attempt, ClientReply reply, boolean isLate) {
        for (int i = 0; i < attempt.writes.size(); i++) {
            KeyWrite write = attempt.writes.get(i);
            if (!write.hasSucceeded()) {
                recordResult(write, resultAt(reply, i), isLate);
            }
        }
    }

    private void recordResult(KeyWrite write, Result result, boolean isLate) {
        if (result instanceof Failed failed) {
            if (failed.failure().effect() == Effect.NONE) {
                write.inDoubt--;
            }
            if (!isLate && failed.failure() instanceof Failure.Superseded superseded) {
                write.superseded = superseded;
                write.result = timeout(write.inDoubt == 0 ? Effect.NONE : Effect.UNKNOWN);
            } else if (!isLate) {
                write.result = failed;
            }
        } else if (isLate && isAtomic && !isRecorded(result)) {
            write.unrecorded = result;

        } else {
            write.result = result;
        }
        // The replicas cannot repeat this result, and all other attempts have ended without an effect.
        if (write.superseded != null && write.unrecorded != null && write.inDoubt == 1) {
            write.result = write.unrecorded;
        }
    }

    /**
     * Returns whether the replicas have certainly recorded a result, so that no other attempt is applied. They cannot
     * repeat a large result, so a late reply may be the only one with the elements that a change has removed.
     */
    private static boolean isRecorded(Result result) {
        return result instanceof ClientReply.Committed
                || result instanceof Written
                || (result instanceof ClientReply.Elements elements && elements.effect() != KeyEffect.NONE);
    }

    private static Result resultAt(ClientReply reply, int index) {
        if (reply instanceof ClientReply.Many many && index < many.results().size()) {
            return many.results().get(index);
        }
        // A single result for a batch is a failure of all its keys.
        return reply instanceof ClientReply.One one ? one.result() : NO_REPLY;
    }

    private ClientReply combined(ClientReply reply) {
        if (reply instanceof ClientReply.Many) {
            return new ClientReply.Many(
                    reply.id(),
                    reply.epoch(),
                    writes.stream().map(write -> write.result).toList());
        }
        if (reply instanceof ClientReply.One one && writes.size() == 1) {
            Trace trace = ClientReply.isSuperseded(one.result()) ? null : one.trace();
            return new ClientReply.One(one.id(), one.epoch(), writes.get(0).result, trace);
        }
        return reply;
    }

    private static Failed timeout(Effect effect) {
        return new Failed(new Failure.Timeout(0, 0, effect, Failure.Timeout.Cause.REPLICAS));
    }

    private static int keyCount(ClientRequest request) {
        return request instanceof ClientRequest.Batch batch ? batch.keys().size() : 1;
    }

    private static ClientRequest subset(ClientRequest request, List<Integer> indexes) {
        return request instanceof ClientRequest.Batch batch ? batch.subset(indexes) : request;
    }
}
