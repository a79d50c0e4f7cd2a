package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call on its way. Made by the caller's thread, and from then on in the hands of the client's loop. It may be sent several times, and the
 * first answer counts.
 */
final class PendingCall {

    /** Makes the request anew for each attempt. */
    @FunctionalInterface
    interface Shape {
        /** @param origin the same for all attempts; null for what writes nothing */
        ClientRequest request(long id, long epoch, long deadlineNanos, @Nullable Origin origin);
    }

    /** Where it is routed by; null for calls that any node can answer. */
    final @Nullable Key key;

    final Shape shape;
    final boolean isWrite;

    /** For the key's first owner while it can be had, since other keys of the call belong to that one too; else for any in turn. */
    final boolean prefersFirstOwner;

    final long deadlineNanos;
    final CompletableFuture<ClientReply> reply = new CompletableFuture<>();

    /** Chosen before a write is first sent. */
    @Nullable
    Version version;

    private long begunNanos;

    /** For the latest attempt: the connection's id, the write it leaves in, when it was sent, when it is late. */
    long id;

    long write;
    long sentNanos;
    long lateNanos;
    int attempts;

    /** Whether it has a value that takes long to send, so that silence says little. */
    boolean isLong;

    /** Whether the connection that it was to go by had too much to send already. */
    boolean foundNoRoom;

    /** Not to be sent again before; backoff. */
    long notBeforeNanos;

    /**
     * Whether it is an atomic operation. Of these only the latest attempt's answer counts: who was asked first, and found nothing to change, does not
     * keep others from finding something later.
     */
    boolean isAtomic;

    /** Where the first attempt goes while there is a connection, even when that node has been slow. */
    @Nullable
    Link preferred;

    /** Where the latest attempt was sent. */
    @Nullable
    Link triedLast;

    /** Whether any attempt may have had an effect. Never for reads. */
    boolean mayHaveHappened;

    /** Whether it counts as one in flight; the client's own questions do not. */
    boolean isCounted;

    /** Whether it has been answered, or has failed. */
    boolean isOver;

    /** The latest answer that said that it has failed. */
    @Nullable
    ClientReply failure;

    /** Of several keys, what former attempts have brought. */
    private ClientReply.@Nullable Many brought;

    PendingCall(@Nullable Key key, Shape shape, boolean isWrite, boolean prefersFirstOwner, long deadlineNanos) {
        this.key = key;
        this.shape = shape;
        this.isWrite = isWrite;
        this.prefersFirstOwner = prefersFirstOwner;
        this.deadlineNanos = deadlineNanos;
    }

    void begin(Version chosen, long nowNanos) {
        version = chosen;
        begunNanos = nowNanos;
    }

    ClientRequest request(long epoch, long byNanos) {
        Version chosen = version;
        return shape.request(
                id, epoch, byNanos, chosen == null ? null : new Origin(chosen, begunNanos, mayHaveHappened));
    }

    /** An attempt failed in a way that leaves open whether it had an effect. */
    void leftOpen() {
        mayHaveHappened |= isWrite;
    }

    Effect effect() {
        return mayHaveHappened ? Effect.UNKNOWN : Effect.NONE;
    }

    private static boolean mayHaveHappened(ClientReply.Result result) {
        return !(result instanceof ClientReply.Failed failed)
                || failed.failure().effect() == Effect.UNKNOWN;
    }

    /** Adds what an attempt has brought to what those before it have, and returns the whole: of each key what has succeeded, if anything has. */
    ClientReply.Many together(ClientReply.Many latest) {
        if (latest.results().stream().anyMatch(PendingCall::mayHaveHappened)) {
            leftOpen();
        }
        ClientReply.Many former = brought;
        brought = latest;
        if (former != null && former.results().size() == latest.results().size()) {
            List<ClientReply.Result> results = new ArrayList<>(latest.results());
            for (int i = 0; i < results.size(); i++) {
                if (results.get(i) instanceof ClientReply.Failed
                        && !(former.results().get(i) instanceof ClientReply.Failed)) {
                    results.set(i, former.results().get(i));
                }
            }
            brought = new ClientReply.Many(latest.id(), latest.epoch(), results);
        }
        return brought;
    }
}
