package io.murmur.gossip;

import io.murmur.cluster.Network;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.GossipMessage.Ping;
import io.murmur.cluster.message.GossipMessage.PingRequest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Failure detector: who lives and who does not. Two questions, since either answer may come alone:
 *
 * <ul>
 *   <li><b>Is it heard of?</b> Its heartbeat comes by rumour, over whatever way. A silence that is too long by {@link PhiAccrual} makes it a
 *       suspect; a suspect is asked for through others (SWIM section 4.1), in several rounds; any fresher heartbeat acquits it; without one
 *       it is convicted. Each observer convicts for itself and tells nobody, so an error stays where it was made.
 *   <li><b>Does it answer?</b> Each direct message wants an answer. One that gets none is repeated each round, and after some rounds the
 *       node is unreachable from here, however much is heard of it: a cut, perhaps one way only. The first answer ends that.
 * </ul>
 *
 * <p>A node counts as alive as soon as both are answered with yes, however often it has come and gone: who is taken for dead without being it
 * makes calls fail that need not. Everything is counted in own rounds and not by timers: after a pause of the own process the timers are due
 * before the answers that have come meanwhile are read, so a round after a pause judges nobody.
 */
final class Detection {

    /** Who hears of changes in who counts as alive. */
    interface News {
        void alive(Endpoint endpoint);

        void dead(Endpoint endpoint);
    }

    /** What gossip, direct or relayed, says about a node. */
    private enum Verdict {
        /** The node is known, but its heartbeat has not advanced since, so it may be long gone. */
        UNHEARD,
        ALIVE,
        SUSPECT,
        DEAD
    }

    /** The detector's state for one node. Times are milliseconds of {@link ObserverTime}. */
    static final class Belief {

        private Verdict verdict = Verdict.UNHEARD;
        private PhiAccrual accrual;

        /** Rounds of indirect pings since the node became a suspect. */
        private int probes;

        /** Requests of other nodes to ping this node since its last heartbeat. */
        private int doubters;

        private long heartbeatAtConviction;

        /** Whether the last direct message was answered or is not overdue yet. */
        private boolean reached;

        /** Id of the first direct message since the last answer, or 0 if none is unanswered. */
        private long firstAsked;

        private long lastAsked;
        private int askedInRound;
        private int unanswered;
        private boolean alive;
        private long changedAtMillis;

        Belief(PhiAccrual accrual, long nowMillis) {
            this.accrual = accrual;
            this.changedAtMillis = nowMillis;
        }

        boolean isAlive() {
            return alive;
        }

        /** Returns how long {@link #isAlive} has had its current value. */
        long millisSinceChange(long nowMillis) {
            return nowMillis - changedAtMillis;
        }

        LivenessState standing() {
            if (verdict == Verdict.DEAD) {
                return LivenessState.DEAD;
            }
            if (!alive) {
                return LivenessState.UNREACHABLE;
            }
            return verdict == Verdict.SUSPECT ? LivenessState.SUSPECT : LivenessState.ALIVE;
        }
    }

    /** Pings in one round to one node, at most; the more have gone unanswered the more are sent, as loss is no cut. */
    private static final int MAX_PINGS = 3;

    /** A convict of whom so many newer heartbeats are told lives: rumours of its last days are not that long. */
    private static final int HEARTBEATS_OF_LIFE = 10;

    private final DetectionSettings settings;
    private final int intervalMillis;
    private final EndpointTable hearsay;
    private final Network network;
    private final RandomGenerator random;
    private final LongSupplier ids;
    private final LongSupplier millis;
    private final News news;

    private final List<Endpoint> live = new ArrayList<>();
    private final List<Endpoint> absent = new ArrayList<>();
    /** Who owes an answer, in the order in which they will be asked again. */
    private final Set<Endpoint> debtors = new LinkedHashSet<>();

    private final Set<Endpoint> suspects = new LinkedHashSet<>();
    private int rounds;
    private long suspicions;

    Detection(
            GossipSettings settings,
            EndpointTable hearsay,
            Network network,
            RandomGenerator random,
            LongSupplier ids,
            LongSupplier millis,
            News news) {
        this.settings = settings.detection();
        this.intervalMillis = Math.toIntExact(settings.interval().toMillis());
        this.hearsay = hearsay;
        this.network = network;
        this.random = random;
        this.ids = ids;
        this.millis = millis;
        this.news = news;
    }

    /** Who counts as alive, in no particular order. */
    List<Endpoint> live() {
        return live;
    }

    /** Who does not, in no particular order. */
    List<Endpoint> absent() {
        return absent;
    }

    /** How often anyone became a suspect. */
    long suspicions() {
        return suspicions;
    }

    double phi(Endpoint endpoint) {
        return endpoint.belief().accrual.phi(millis.getAsLong());
    }

    // ---- what is heard

    /** What is believed of a node of which nothing was known before. */
    Endpoint acquaint(EndpointState state) {
        return new Endpoint(state, new Belief(accrual(), millis.getAsLong()));
    }

    private PhiAccrual accrual() {
        return new PhiAccrual(settings.window(), 2 * intervalMillis, intervalMillis / 2, millis.getAsLong());
    }

    void met(Endpoint endpoint, boolean direct) {
        absent.add(endpoint);
        owes(endpoint);
        if (direct) {
            lives(endpoint, true);
        }
    }

    void lives(Endpoint endpoint, boolean direct) {
        Belief belief = endpoint.belief();
        long now = millis.getAsLong();
        belief.doubters = 0;
        switch (belief.verdict) {
            case ALIVE -> {
                belief.accrual.heard(now);
                if (belief.alive) {
                    return; // As nearly always.
                }
            }
            case SUSPECT -> {
                belief.accrual.heard(now);
                suspects.remove(endpoint);
                belief.verdict = Verdict.ALIVE;
            }
            case UNHEARD -> {
                belief.accrual.returned(now);
                belief.verdict = Verdict.ALIVE;
            }
            case DEAD -> {
                owes(endpoint);
                // Rumour may still bring older heartbeats than its last, which are only new here.
                if (direct || endpoint.digest().heartbeat() - belief.heartbeatAtConviction >= HEARTBEATS_OF_LIFE) {
                    belief.accrual.returned(now);
                    belief.verdict = Verdict.ALIVE;
                }
            }
        }
        settle(endpoint);
        if (direct && !belief.reached && endpoint.serves()) {
            ping(endpoint, 1); // It has just spoken, so it need not wait for the next round to show that it answers.
        }
    }

    void reborn(Endpoint endpoint, boolean direct) {
        Belief belief = endpoint.belief();
        belief.accrual = accrual();
        belief.heartbeatAtConviction = 0;
        owes(endpoint);
        lives(endpoint, direct);
    }

    /** Its attributes are others: it may have said that it stops. */
    void changed(Endpoint endpoint) {
        if (!endpoint.serves()) {
            debtors.remove(endpoint);
        } else if (!endpoint.belief().reached) {
            owes(endpoint);
        }
        settle(endpoint);
    }

    /** Somebody has a reason to believe that it does not answer: it is asked. */
    void doubt(Endpoint endpoint) {
        owes(endpoint);
    }

    void forget(Endpoint endpoint) {
        live.remove(endpoint);
        absent.remove(endpoint);
        debtors.remove(endpoint);
        suspects.remove(endpoint);
    }

    // ---- what is asked

    /** A message was sent that wants an answer with this id. */
    void asked(Endpoint endpoint, long id) {
        Belief belief = endpoint.belief();
        if (belief.firstAsked == 0) {
            belief.firstAsked = id;
        }
        belief.lastAsked = id;
        belief.askedInRound = rounds;
        if (belief.verdict != Verdict.DEAD) {
            owes(endpoint);
        }
    }

    /** It was asked on behalf of somebody who suspects it, with this id. */
    void askedForAnother(Endpoint endpoint, long id) {
        endpoint.belief().doubters++;
        asked(endpoint, id);
    }

    /** An answer has come from the node itself. */
    void answered(Endpoint endpoint, long id) {
        Belief belief = endpoint.belief();
        if (belief.firstAsked == 0 || id < belief.firstAsked || id > belief.lastAsked) {
            return;
        }
        belief.firstAsked = 0;
        belief.unanswered = 0;
        belief.reached = true;
        debtors.remove(endpoint);
        settle(endpoint);
        if (belief.verdict == Verdict.DEAD && endpoint.serves()) {
            // Its answer had no newer heartbeat than rumour had brought. The next round's ping brings one.
            owes(endpoint);
        }
    }

    private void owes(Endpoint endpoint) {
        if (endpoint.serves()) {
            debtors.add(endpoint);
        }
    }

    // ---- judging, once a round

    /** @param paused whether the own process stood still before this round */
    void round(boolean paused) {
        rounds++;
        if (!paused) {
            suspectTheSilent();
            askOthers();
        }
        askAgain(paused);
    }

    private void suspectTheSilent() {
        long now = millis.getAsLong();
        long leastSilence = settings.leastSilence().toMillis();
        for (Endpoint next = hearsay.oldest(); next != null; next = next.newer()) {
            Belief belief = next.belief();
            long silence = belief.accrual.silenceMillis(now);
            if (silence < leastSilence) {
                return;
            }
            boolean heardOf = belief.verdict == Verdict.ALIVE || belief.verdict == Verdict.UNHEARD;
            if (heardOf && silence > belief.accrual.meanMillis() && belief.accrual.phi(now) >= threshold(next)) {
                belief.verdict = Verdict.SUSPECT;
                belief.probes = 0;
                suspects.add(next);
                suspicions++;
                settle(next);
            }
        }
    }

    /**
     * Rumour, its own silence towards this observer, and others who suspect it are three witnesses: the surer the others, the less sure the
     * first need be. So suspicion spreads where there is silence already, and a pong ends it everywhere.
     */
    private double threshold(Endpoint endpoint) {
        Belief belief = endpoint.belief();
        return settings.phiThreshold() / (1 + belief.unanswered + belief.doubters);
    }

    private void askOthers() {
        for (Endpoint suspect : first(suspects, settings.suspectsPerRound())) {
            Belief belief = suspect.belief();
            if (belief.probes >= settings.probeRounds()) {
                convict(suspect);
                continue;
            }
            belief.probes++;
            owes(suspect);
            for (Endpoint helper : helpers(suspect)) {
                network.send(helper.node(), new PingRequest(ids.getAsLong(), suspect.node()));
            }
        }
    }

    private void convict(Endpoint endpoint) {
        Belief belief = endpoint.belief();
        suspects.remove(endpoint);
        debtors.remove(endpoint);
        belief.verdict = Verdict.DEAD;
        belief.heartbeatAtConviction = endpoint.digest().heartbeat();
        belief.reached = false;
        settle(endpoint);
    }

    private List<Endpoint> helpers(Endpoint suspect) {
        List<Endpoint> helpers = new ArrayList<>();
        for (int tries = 4 * settings.helpers(); tries > 0 && !live.isEmpty(); tries--) {
            Endpoint helper = live.get(random.nextInt(live.size()));
            if (helpers.size() < settings.helpers() && helper != suspect && !helpers.contains(helper)) {
                helpers.add(helper);
            }
        }
        return helpers;
    }

    private void askAgain(boolean paused) {
        for (Endpoint debtor : first(debtors, settings.pingsPerRound())) {
            Belief belief = debtor.belief();
            if (belief.firstAsked != 0 && belief.askedInRound < rounds && !paused) {
                belief.unanswered++;
            }
            if (belief.unanswered >= settings.unansweredRounds()) {
                belief.reached = false;
                settle(debtor);
                if (belief.verdict == Verdict.DEAD) {
                    debtors.remove(debtor);
                    belief.unanswered = 0;
                    continue;
                }
            }
            ping(debtor, belief.reached ? Math.min(MAX_PINGS, 1 + belief.unanswered / 2) : 1);
        }
    }

    private void ping(Endpoint endpoint, int times) {
        long id = ids.getAsLong();
        asked(endpoint, id);
        for (int i = 0; i < times; i++) {
            network.send(endpoint.node(), new Ping(id));
        }
    }

    /** The first ones of a set, which are put behind the others. */
    private static List<Endpoint> first(Set<Endpoint> set, int most) {
        List<Endpoint> first = new ArrayList<>(Math.min(most, set.size()));
        for (Iterator<Endpoint> all = set.iterator(); all.hasNext() && first.size() < most; ) {
            first.add(all.next());
        }
        if (first.size() < set.size()) {
            first.forEach(set::remove);
            set.addAll(first);
        }
        return first;
    }

    // ---- who counts as alive

    private void settle(Endpoint endpoint) {
        Belief belief = endpoint.belief();
        // A suspect that counts as alive goes on to, until it is convicted.
        boolean isHeardOf = belief.verdict == Verdict.ALIVE || (belief.verdict == Verdict.SUSPECT && belief.alive);
        boolean isSound = isHeardOf && belief.reached && endpoint.serves();
        if (isSound == belief.alive) {
            return;
        }
        belief.alive = isSound;
        belief.changedAtMillis = millis.getAsLong();
        if (isSound) {
            absent.remove(endpoint);
            live.add(endpoint);
            news.alive(endpoint);
        } else {
            live.remove(endpoint);
            absent.add(endpoint);
            news.dead(endpoint);
        }
    }
}
