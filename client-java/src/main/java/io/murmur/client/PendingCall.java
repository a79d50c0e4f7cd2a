package io.murmur.client;

import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Origin;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.transport.Connection;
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
    private final @Nullable Key key;

    private final Shape shape;
    private final boolean isWrite;

    /** For the key's first owner while it can be had, since other keys of the call belong to that one too; else for any in turn. */
    private final boolean prefersFirstOwner;

    private final long deadlineNanos;
    private final CompletableFuture<ClientReply> reply = new CompletableFuture<>();

    /** Chosen before a write is first sent. */
    private @Nullable Version version;

    private long begunNanos;

    /** For the latest attempt: the connection's id, the write it leaves in, when it was sent, when it is late. */
    private long id;

    private long write;
    private long sentNanos;
    private long lateNanos;
    private int attempts;

    /** Whether it has a value that takes long to send, so that silence says little. */
    private boolean isLong;

    /** Whether the connection that it was to go by had too much to send already. */
    private boolean foundNoRoom;

    /** Not to be sent again before; backoff. */
    private long notBeforeNanos;

    /**
     * Whether it is an atomic operation. Of these only the latest attempt's answer counts: who was asked first, and found nothing to change, does not
     * keep others from finding something later.
     */
    private boolean isAtomic;

    /** Where the first attempt goes while there is a connection, even when that node has been slow. */
    private @Nullable Link preferred;

    /** Where the latest attempt was sent. */
    private @Nullable Link triedLast;

    /** Whether any attempt may have had an effect. Never for reads. */
    private boolean mayHaveHappened;

    /** Whether it counts as one in flight; the client's own questions do not. */
    private boolean isCounted;

    /** Whether it has been answered, or has failed. */
    private boolean isOver;

    /** The latest answer that said that it has failed. */
    private @Nullable ClientReply failure;

    /** Of several keys, what former attempts have brought. */
    private ClientReply.@Nullable Many brought;

    PendingCall(@Nullable Key key, Shape shape, boolean isWrite, boolean prefersFirstOwner, long deadlineNanos) {
        this.key = key;
        this.shape = shape;
        this.isWrite = isWrite;
        this.prefersFirstOwner = prefersFirstOwner;
        this.deadlineNanos = deadlineNanos;
    }

    /** Returns a call for the rest of this call's work, with the same routing and the same deadline. */
    PendingCall continuation(Shape rest) {
        return new PendingCall(key, rest, isWrite, prefersFirstOwner, deadlineNanos);
    }

    @Nullable
    Key key() {
        return key;
    }

    boolean prefersFirstOwner() {
        return prefersFirstOwner;
    }

    /** Returns the future that completes with the reply that settles this call. */
    CompletableFuture<ClientReply> reply() {
        return reply;
    }

    /** Returns the time until the deadline, which is zero or negative once the deadline has passed. */
    long nanosLeft(long nowNanos) {
        return deadlineNanos - nowNanos;
    }

    void markAtomic() {
        isAtomic = true;
    }

    boolean isAtomic() {
        return isAtomic;
    }

    /** Asks for the first attempt to use the given link; null leaves the choice to the router. */
    void prefer(@Nullable Link link) {
        preferred = link;
    }

    /** Returns the link that the next attempt should use if it is ready, or null if any link will do. */
    @Nullable
    Link preferredLink() {
        return attempts == 0 ? preferred : null;
    }

    /** Returns whether this is a write whose version has yet to be chosen. */
    boolean needsVersion() {
        return isWrite && version == null;
    }

    void begin(Version chosen, long nowNanos) {
        version = chosen;
        begunNanos = nowNanos;
    }

    /** Discards the version unless an attempt may have taken effect with it, and returns whether it did. */
    boolean discardUnusedVersion() {
        if (mayHaveHappened) {
            return false;
        }
        version = null;
        return true;
    }

    /**
     * Returns the request of the next attempt.
     *
     * @param byNanos the deadline that the node is given
     */
    ClientRequest request(long requestId, long epoch, long byNanos) {
        id = requestId;
        Version chosen = version;
        return shape.request(
                id, epoch, byNanos, chosen == null ? null : new Origin(chosen, begunNanos, mayHaveHappened));
    }

    /**
     * Records that a link has accepted an attempt.
     *
     * @param writeNumber the socket write that carries the request
     * @param patienceNanos the time after which the reply is late
     */
    void sent(Link link, ClientRequest request, long writeNumber, long nowNanos, long patienceNanos) {
        isLong = request instanceof ClientRequest.Put put && put.value().length > MessageCodec.MAX_BODY_IN_ONE_BYTES;
        write = writeNumber;
        sentNanos = nowNanos;
        lateNanos = nowNanos + patienceNanos;
        attempts++;
        triedLast = link;
    }

    /** Returns the request id of the latest attempt. */
    long id() {
        return id;
    }

    int attempts() {
        return attempts;
    }

    @Nullable
    Link triedLast() {
        return triedLast;
    }

    long nanosSinceSent(long nowNanos) {
        return nowNanos - sentNanos;
    }

    /** Returns whether any byte of the latest attempt may have reached the node over its connection. */
    boolean mayHaveLeft(Connection connection) {
        return connection.mayHaveLeft(write);
    }

    /**
     * Returns whether a healthy node replies to this call quickly, so that silence suggests that the node has stalled.
     * A call without a key is a question for that node alone, and is never sent elsewhere for its silence.
     */
    boolean expectsQuickReply() {
        return key != null && !prefersFirstOwner && !isLong;
    }

    boolean isLate(long nowNanos) {
        return lateNanos - nowNanos <= 0;
    }

    /** Gives the latest attempt more time, up to the deadline. */
    void waitLonger(long nowNanos, long patienceNanos) {
        lateNanos = Math.min(deadlineNanos, nowNanos + patienceNanos);
    }

    /** Records whether the chosen link refused the call because its send buffer was full. */
    void noteNoRoom(boolean wasRefused) {
        foundNoRoom = wasRefused;
    }

    boolean foundNoRoom() {
        return foundNoRoom;
    }

    void backOffUntil(long nanos) {
        notBeforeNanos = nanos;
    }

    /** Returns whether the backoff is over or the deadline has passed. */
    boolean isDue(long nowNanos) {
        return notBeforeNanos - nowNanos <= 0 || nanosLeft(nowNanos) <= 0;
    }

    /** Records a reply that reports a failure. It becomes the call's result if no later attempt is answered. */
    void attemptFailed(ClientReply answer, Failure cause) {
        failure = answer;
        if (cause.effect() == Effect.UNKNOWN) {
            leftOpen();
        }
    }

    @Nullable
    ClientReply lastFailure() {
        return failure;
    }

    /** Marks the call as one that counts against the client's limit of calls in flight. */
    void markCounted() {
        isCounted = true;
    }

    /** Marks the call as over, and returns whether it counted against the client's limit of calls in flight. */
    boolean settle() {
        isOver = true;
        return isCounted;
    }

    boolean isOver() {
        return isOver;
    }

    boolean isWrite() {
        return isWrite;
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
