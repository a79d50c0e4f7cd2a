package io.murmur.membership;

import io.murmur.cluster.Network;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.GossipMessage.Ping;
import io.murmur.cluster.message.GossipMessage.Pong;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.protocol.IdentityClaim;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Judge of who is a node, when a process says that it is one that others know already.
 *
 * <p><b>The problem.</b> A node is its data folder, and folders are copied: a backup is restored, a machine cloned, a cluster copied for
 * tests. The copy must not take the place of the original, not even while that one restarts or stands still: it lacks what the original has
 * acknowledged and promised since. But a node may come back at another address with its own folder.
 *
 * <p><b>The idea.</b> A folder knows the lives that were lived on it ({@link IdentityClaim}), and the others know the node's last one.
 *
 * <ul>
 *   <li>A folder that has not seen that life is an old copy.
 *   <li>One on which it ended in order is the node's, wherever it is now.
 *   <li>Else the node has crashed, or the folder was copied while it ran. So it is asked whether it still lives. At its own address it may
 *       come back as soon as the connection to the former life is gone, elsewhere after {@link #GONE}.
 * </ul>
 *
 * <p><b>The trade-off.</b> A node that crashed and comes back at another address waits. A copy that was made since the node's last start,
 * started while that one is down for longer than that, is taken for the node; the node itself is refused then, so one of them lives.
 *
 * <p>On the control loop's thread.
 */
public final class IdentityJudge {

    /** A node of which nothing is heard for so long, and to which no connection stands, does not live at its former address any more. */
    public static final Duration GONE = Duration.ofSeconds(30);

    /** So long a node may take to answer over a connection that stands. */
    static final Duration ANSWER = Duration.ofSeconds(3);

    /** Who has shown a claim in doubt does so again within this time; else another may, and is waited for likewise. */
    static final Duration COMES_AGAIN = Duration.ofSeconds(5);

    /** What is decided of whoever shows a claim. */
    public enum Verdict {
        /** It is the node. */
        HOLDER,
        /** The node is being asked; whoever shows the claim is to come again. */
        DOUBTED,
        /** It runs on a copy of the node's data folder. */
        COPY
    }

    /**
     * What is known of a node.
     *
     * @param home its address in the ring, null when it is not in the ring
     * @param heard what it last said of itself, null when nothing was ever heard of it
     * @param isConnected whether a connection to it stands
     * @param listening for how long others have been listened to: who was not heard of for lack of time may live
     */
    public record Known(
            @Nullable String home, @Nullable EndpointState heard, boolean isConnected, Duration listening) {}

    private static final class Question {
        final long claimed;
        final boolean isInItsPlace;
        final long id;
        final long sinceNanos;
        long claimedAgainNanos;
        boolean lives;
        boolean isClaimant;

        Question(long claimed, boolean isInItsPlace, long id, long sinceNanos) {
            this.claimed = claimed;
            this.isInItsPlace = isInItsPlace;
            this.id = id;
            this.sinceNanos = sinceNanos;
        }
    }

    private final Network network;
    private final Clock clock;
    private final Map<NodeId, Question> questions = new HashMap<>();

    /** Whom this judge has taken for the node last: rumour tells of that life only later, if it lasts. */
    private final Map<NodeId, Life> holders = new HashMap<>();

    private record Life(long generation, String address) {}

    private long lastId;

    public IdentityJudge(Network network, Clock clock, RandomGenerator random) {
        this.network = network;
        this.clock = clock;
        this.lastId = random.nextLong() >>> 2;
    }

    /** Decides by what is known now; a claim in doubt is to be shown again and again. */
    public Verdict judge(NodeId node, IdentityClaim claim, Known known) {
        Verdict verdict = verdict(node, claim, known);
        if (verdict == Verdict.HOLDER) {
            questions.remove(node);
            holders.put(node, new Life(claim.generation(), claim.address()));
        }
        return verdict;
    }

    private Verdict verdict(NodeId node, IdentityClaim claim, Known known) {
        String home = known.home();
        Life last = last(node, known.heard());
        if (last == null) {
            boolean isKnownElsewhere = home != null && !home.equals(claim.address()) && !endedInOrder(claim);
            return isKnownElsewhere && known.listening().compareTo(GONE) < 0 ? Verdict.DOUBTED : Verdict.HOLDER;
        }
        if (last.equals(new Life(claim.generation(), claim.address()))) {
            return Verdict.HOLDER;
        }
        if (claim.address().equals(home) && !last.address().equals(home)) {
            // Somebody says that he is the node elsewhere; but the ring says that it is here.
            return Verdict.HOLDER;
        }
        if (!claim.former().contains(last.generation())) {
            return Verdict.COPY;
        }
        return claim.closed() == last.generation()
                ? Verdict.HOLDER
                : ask(node, claim, known, claim.address().equals(last.address()));
    }

    private @Nullable Life last(NodeId node, @Nullable EndpointState heard) {
        Life holder = holders.get(node);
        return heard == null
                        || (holder != null
                                && holder.generation() > heard.digest().generation())
                ? holder
                : new Life(
                        heard.digest().generation(), heard.attributes().member().address());
    }

    private static boolean endedInOrder(IdentityClaim claim) {
        return !claim.former().isEmpty() && claim.closed() == claim.former().getLast();
    }

    private Verdict ask(NodeId node, IdentityClaim claim, Known known, boolean isInItsPlace) {
        long now = clock.monotonicNanos();
        Question question = questions.get(node);
        if (question == null || question.claimed != claim.generation()) {
            if (question != null
                    && now - question.claimedAgainNanos < COMES_AGAIN.toNanos()
                    && (question.isInItsPlace || !isInItsPlace)) {
                // Of two that both may be the node, the first is; the other is a copy once that is decided.
                return Verdict.DOUBTED;
            }
            question = new Question(claim.generation(), isInItsPlace, ++lastId, now);
            questions.put(node, question);
        }
        question.claimedAgainNanos = now;
        if (question.lives) {
            return Verdict.COPY;
        }
        Duration silence = Duration.ofNanos(now - question.sinceNanos);
        boolean isGone = isInItsPlace
                ? !known.isConnected() || question.isClaimant || silence.compareTo(ANSWER) >= 0
                : !known.isConnected() && silence.compareTo(GONE) >= 0;
        if (isGone) {
            return Verdict.HOLDER;
        }
        network.send(node, new Ping(question.id));
        return Verdict.DOUBTED;
    }

    /** A node has answered; perhaps to a question from here. */
    public void receive(NodeId from, Pong pong) {
        Question question = questions.get(from);
        if (question != null && question.id == pong.id()) {
            if (pong.digest().generation() == question.claimed) {
                question.isClaimant = true;
            } else {
                question.lives = true;
            }
        }
    }
}
