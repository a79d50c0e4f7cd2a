package io.murmur.quorum.write;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Collects the writes of one event-loop iteration into a {@link WriteBatch}. Sends the batch at the end of the
 * iteration, when it is full, or before a request that must not overtake it (decision 0025).
 */
final class WriteBatcher {
    /**
     * Maximum combined key and value size. For larger writes, a separate message costs little compared with copying
     * them.
     */
    static final int MAX_WRITE_BYTES = 8 << 10;

    private final CallContext context;
    private final Replica replica;
    private final Runnable sendReads;
    private @Nullable WriteBatch open;
    private boolean isSendScheduled;

    WriteBatcher(CallContext context, Replica replica, Runnable sendReads) {
        this.context = context;
        this.replica = replica;
        this.sendReads = sendReads;
    }

    /**
     * Tries to add a write to the open batch. Returns false for large writes, clears, level ANY and unavailable
     * replicas.
     */
    boolean tryAdd(WriteCall call) {
        ReplicaPlan plan = call.plan();
        if (call.bytes() > MAX_WRITE_BYTES
                || call.level().equals(Consistency.ANY)
                || RangeTombstone.isKey(call.key())
                || context.plans().alive(plan) != plan.all()
                || !plan.rule(call.level()).isMetBy(plan.all(), plan)) {
            return false;
        }
        if (open == null) {
            open = new WriteBatch(context, replica);
        }
        open.add(call);
        if (open.isFull()) {
            send();
        } else if (!isSendScheduled) {
            isSendScheduled = true;
            context.timers().after(Duration.ZERO, () -> {
                isSendScheduled = false;
                send();
            });
        }
        return true;
    }

    /** Sends the open batch if it contains a key that is about to be read. */
    void sendBeforeReading(Key key) {
        if (open != null && open.contains(key)) {
            send();
        }
    }

    /**
     * Sends the open read batches and then the open write batch. This order is safe: a read has already flushed earlier
     * writes of its key.
     */
    void send() {
        WriteBatch due = open;
        open = null;
        sendReads.run();
        if (due != null) {
            due.send();
        }
    }

    /** Detaches all batched writes, so that each continues with its own trace. */
    void detachAll() {
        if (open != null) {
            send();
        }
        context.calls().forEach(WriteBatch.class, WriteBatch::detachAll);
    }
}
