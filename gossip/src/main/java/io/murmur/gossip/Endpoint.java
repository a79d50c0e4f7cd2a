package io.murmur.gossip;

import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointState;
import io.murmur.model.NodeId;
import org.jspecify.annotations.Nullable;

/** Another node: what is known of it ({@link EndpointTable} writes that) and what is believed of it ({@link Detection} does). */
final class Endpoint {

    /** What rumour says, whoever carries it. */
    enum Verdict {
        /** It is talked of, but nothing has moved since, so it may be long gone. */
        UNHEARD,
        ALIVE,
        SUSPECT,
        DEAD
    }

    final NodeId node;

    // Known.
    EndpointDigest digest;
    EndpointAttributes attributes;
    boolean forgotten;

    /** The neighbours in the order of news. */
    @Nullable
    Endpoint newer;

    @Nullable
    Endpoint older;

    /** In which message it was mentioned last, and how. */
    long mentionedIn;

    @Nullable
    EndpointDigest mentioned;

    // Believed. Times are milliseconds of ObserverTime.
    Verdict verdict = Verdict.UNHEARD;
    PhiAccrual accrual;
    /** In how many rounds others were asked for it since it became a suspect. */
    int probes;

    /** How often others have asked for it since it was heard of. */
    int doubters;

    long heartbeatAtConviction;
    /** Whether the last direct message was answered, or is not overdue yet. */
    boolean reached;
    /** The ids of direct messages since the last answer; 0 when none is open. */
    long firstAsked;

    long lastAsked;
    int askedInRound;
    int unanswered;
    boolean alive;
    long changedAtMillis;

    Endpoint(EndpointState state, PhiAccrual accrual, long nowMillis) {
        this.node = state.digest().node();
        this.digest = state.digest();
        this.attributes = state.attributes();
        this.accrual = accrual;
        this.changedAtMillis = nowMillis;
    }

    EndpointState state() {
        return new EndpointState(digest, attributes);
    }

    /** Whether it means to be there. */
    boolean serves() {
        return attributes.status().serves();
    }

    LivenessState standing() {
        if (verdict == Verdict.DEAD || !serves()) {
            return LivenessState.DEAD;
        }
        if (!alive) {
            return LivenessState.UNREACHABLE;
        }
        return verdict == Verdict.SUSPECT ? LivenessState.SUSPECT : LivenessState.ALIVE;
    }
}
