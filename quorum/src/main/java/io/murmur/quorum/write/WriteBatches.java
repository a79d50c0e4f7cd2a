package io.murmur.quorum.write;

import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.Replica;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Collector of the writes of one turn of the thread into a {@link WriteBatch}. That leaves at the end of the turn, when it is full, or before a call that must not overtake it
 * (decision 0025).
 */
final class WriteBatches {
    /** Of key and value together. Beside the copying of longer ones a message of their own costs little. */
    static final int MAX_WRITE_BYTES = 8 << 10;

    private final CallContext context;
    private final Replica replica;
    private final Runnable sendReads;
    private @Nullable WriteBatch open;
    private boolean isSendDue;

    WriteBatches(CallContext context, Replica replica, Runnable sendReads) {
        this.context = context;
        this.replica = replica;
        this.sendReads = sendReads;
    }

    /** Takes a write over, and returns whether it has: not when hints count for it, and not when an owner is away. */
    boolean take(WriteCall call) {
        ReplicaPlan placement = call.placement();
        if (call.bytes() > MAX_WRITE_BYTES
                || call.level().equals(Level.ANY)
                || ClearMark.isKey(call.key())
                || context.plans().alive(placement) != placement.all()
                || !placement.requirement(call.level()).isMetBy(placement.all(), placement)) {
            return false;
        }
        if (open == null) {
            open = new WriteBatch(context, replica);
        }
        open.add(call);
        if (open.isFull()) {
            send();
        } else if (!isSendDue) {
            isSendDue = true;
            context.timers().after(Duration.ZERO, () -> {
                isSendDue = false;
                send();
            });
        }
        return true;
    }

    /** Sends the open batch if a key is in it, which is about to be read. */
    void sendBeforeReading(Key key) {
        if (open != null && open.has(key)) {
            send();
        }
    }

    /** Sends all that has been put off to the end of the turn. The reads first: any that came behind a write of its key has had that sent. */
    void send() {
        WriteBatch due = open;
        open = null;
        sendReads.run();
        if (due != null) {
            due.send();
        }
    }

    /** Has all writes go on by themselves, each with its track. */
    void releaseAll() {
        if (open != null) {
            send();
        }
        context.calls().forEach(WriteBatch.class, WriteBatch::releaseAll);
    }
}
