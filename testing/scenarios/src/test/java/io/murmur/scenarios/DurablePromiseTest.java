package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that a Paxos promise survives a power cut.
 *
 * <p>The test acts as two proposers that both find a lock free. The replica loses power right after its promise to the
 * second proposer. If it then accepted the first proposer's value, both would hold the lock. The randomized scenarios
 * do not reach this order of events.
 */
class DurablePromiseTest {

    private static final NodeId REPLICA = new NodeId(1, 1);
    private static final Ring RING =
            RingPlanner.first(16, 1, List.of(new Member(REPLICA, "replica", "host", 7000, "region", "zone", 1)));
    private static final Key LOCK = Key.of(ClusterScenario.CACHE.name(), "lock");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Test
    void rejectsLowerBallotAfterPowerCut() {
        for (long seed = 1; seed <= 20; seed++) {
            Race race = new Race(seed, Mutant.NONE);

            assertThat(race.accept(race.lower)).as("seed %d", seed).isInstanceOf(PeerReply.BallotRejected.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"BALLOT_NOT_DURABLE", "PROMISE_BEYOND_THE_BOUND"})
    void mutantGrantsTheLockTwice(Mutant mutant) {
        Race race = new Race(1, mutant);

        assertThat(race.accept(race.lower)).isInstanceOf(PeerReply.Accepted.class);
        assertThat(race.accept(race.higher)).isInstanceOf(PeerReply.Accepted.class);
    }

    /** A replica that has promised two ballots, lost power and restarted. */
    private static final class Race {
        private final Queue<Message> replies = new ArrayDeque<>();
        private final World world;
        private final ClientEnvironment proposers;
        private final Version lower;
        private final Version higher;
        private long lastId;

        Race(long seed, Mutant mutant) {
            world = new World(
                    seed, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
            world.addNode(REPLICA, "replica");
            world.publish(RING);
            proposers = world.addClient(new NodeId(9, 9), "proposers", (from, reply) -> replies.add(reply));
            start();
            // Only the first promise is logged. Its bound covers the next two.
            prepare();
            world.run(Duration.ofMillis(10));
            lower = prepare();
            world.run(Duration.ofMillis(10));
            higher = prepare();
            world.crash(REPLICA);
            start();
        }

        private void start() {
            world.start(REPLICA);
            world.run(Duration.ofSeconds(1));
        }

        private Version prepare() {
            Version ballot = Version.before(proposers.clock().wallMillis());
            assertThat(send(new PeerRequest.Prepare(++lastId, RING.epoch(), deadline(), LOCK, ballot, null)))
                    .isInstanceOfSatisfying(
                            PeerReply.Promised.class,
                            promise -> assertThat(promise.cell()).isNull());
            return ballot;
        }

        Message accept(Version ballot) {
            Cell held = new Cell.Live(ballot, Cell.NEVER, TypedValue.string(new byte[] {1}));
            List<PeerReply.AncestryLink> ancestry = List.of(new PeerReply.AncestryLink(ballot, null, List.of()));
            return send(new PeerRequest.Accept(++lastId, RING.epoch(), deadline(), LOCK, held, ancestry, null, null));
        }

        private long deadline() {
            return proposers.clock().monotonicNanos() + TIMEOUT.toNanos();
        }

        private Message send(PeerRequest request) {
            proposers.network().send(REPLICA, request);
            assertThat(world.runUntil(() -> !replies.isEmpty(), TIMEOUT))
                    .as("the replica answers")
                    .isTrue();
            return replies.remove();
        }
    }
}
