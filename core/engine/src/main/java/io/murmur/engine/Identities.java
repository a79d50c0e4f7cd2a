package io.murmur.engine;

import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.gossip.Gossiper;
import io.murmur.membership.IdentityJudge;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.IdentityClaim;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Identities of nodes: which process is which node, this one included, and where each lives. On the control thread. */
public final class Identities {

    private final NodeId self;
    private final IdentityJudge judge;
    private final Clock clock;
    private final Predicate<NodeId> connected;
    private final Supplier<@Nullable Ring> ring;
    private final Supplier<@Nullable Gossiper> gossiper;
    private final Supplier<Duration> listening;
    private boolean isWelcome;
    private long welcomedNanos;

    /**
     * @param connected whether a connection to a node stands
     * @param listening for how long this node has taken part in gossip
     */
    Identities(
            NodeId self,
            IdentityJudge judge,
            Clock clock,
            Predicate<NodeId> connected,
            Supplier<@Nullable Ring> ring,
            Supplier<@Nullable Gossiper> gossiper,
            Supplier<Duration> listening) {
        this.self = self;
        this.judge = judge;
        this.clock = clock;
        this.connected = connected;
        this.ring = ring;
        this.gossiper = gossiper;
        this.listening = listening;
    }

    /** Another node has let this one in: it is who it says it is. */
    void welcomed() {
        if (!isWelcome) {
            isWelcome = true;
            welcomedNanos = clock.monotonicNanos();
        }
    }

    void receive(NodeId from, GossipMessage.Pong pong) {
        judge.receive(from, pong);
    }

    /**
     * Decides whether a process that says it is a node, perhaps this one, is that node; see {@link IdentityJudge}. Until others have let this
     * node in it does not say of itself that it is the one: it may be the copy.
     */
    public IdentityJudge.Verdict judge(NodeId node, IdentityClaim claim) {
        Gossiper known = gossiper.get();
        if (known == null) {
            return IdentityJudge.Verdict.DOUBTED;
        }
        Ring now = ring.get();
        Member member = now == null ? null : now.member(node);
        boolean isSelf = node.equals(self);
        if (isSelf && !isKnown()) {
            return IdentityJudge.Verdict.HOLDER;
        }
        return judge.judge(
                node,
                claim,
                new IdentityJudge.Known(
                        member == null ? null : member.address(),
                        known.endpoint(node),
                        isSelf || connected.test(node),
                        listeningToOthers()));
    }

    /** Whether others know this node in its present life, or there are none. */
    public boolean isKnown() {
        Ring now = ring.get();
        return isWelcome || (now != null && now.participants().size() == 1);
    }

    /** Where a node lives, for people. */
    public String whereabouts(NodeId node) {
        Gossiper known = gossiper.get();
        EndpointState state = known == null ? null : known.endpoint(node);
        Ring now = ring.get();
        Member member = state != null ? state.attributes().member() : now == null ? null : now.member(node);
        return member == null ? node.toString() : "'" + member.name() + "' (" + node + ") at " + member.address();
    }

    /**
     * For how long this node has heard of others, who tell nothing to a node that they do not let in. When nobody has let it in for twice the
     * time that this takes at most, there is nobody who could: all have come back elsewhere.
     */
    Duration listeningToOthers() {
        return isWelcome
                ? Duration.ofNanos(clock.monotonicNanos() - welcomedNanos)
                : listening.get().minus(IdentityJudge.GONE);
    }
}
