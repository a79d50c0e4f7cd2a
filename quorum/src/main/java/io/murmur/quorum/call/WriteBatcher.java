package io.murmur.quorum.call;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Collects the writes of one event-loop iteration into a {@link WriteBatch}. Sends the batch at the end of the
 * iteration, when it is full, or before a request that must not overtake it (decision 0025).
 */
public final class WriteBatcher {
    /**
     * Maximum combined key and value size. For larger writes, a separate message costs little compared with copying
     * them.
     */
    static final int MAX_WRITE_BYTES = 8 << 10;

    private final CallContext context;

    private final Runnable sendReads;
    private @Nullable WriteBatch open;
    private boolean isSendScheduled;

    /**
     * Creates the batcher of one shard.
     *
     * @param sendReads sends the open read batches, which a write must not overtake
     */
    public WriteBatcher(CallContext context, Runnable sendReads) {
        this.context = context;

        this.sendReads = sendReads;
    }

    /** Returns whether a write is small enough for a batch, and all its replicas are alive and meet its level. */
    public boolean canAdd(ReplicaPlan plan, Consistency level, int bytes) {
        return bytes <= MAX_WRITE_BYTES
                && context.plans().alive(plan) == plan.all()
                && plan.rule(level).isMetBy(plan.all(), plan);
    }

    /** Adds a write for which {@link #canAdd} holds to the open batch. */
    public void add(BatchedWrite write, int bytes) {
        if (open == null) {
            open = new WriteBatch(context);
        }
        open.add(write, bytes);
        if (open.isFull()) {
            send();
        } else if (!isSendScheduled) {
            isSendScheduled = true;
            context.timers().after(Duration.ZERO, () -> {
                isSendScheduled = false;
                send();
            });
        }
    }

    /** Sends the open batch if it contains a key that is about to be read. */
    public void sendBeforeReading(Key key) {
        if (open != null && open.contains(key)) {
            send();
        }
    }

    /**
     * Sends the open read batches and then the open write batch. This order is safe: a read has already flushed earlier
     * writes of its key.
     */
    public void send() {
        WriteBatch due = open;
        open = null;
        sendReads.run();
        if (due != null) {
            due.send();
        }
    }

    /** Detaches all batched writes, so that each continues with its own trace. */
    public void detachAll() {
        if (open != null) {
            send();
        }
        context.calls().forEach(WriteBatch.class, WriteBatch::detachAll);
    }
}
