package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Verifies the listing of keys whose values are stored, but invalidated by a tag. */
class InvalidatedKeyListingTest {

    private static final NodeId REPLICA = new NodeId(1, 1);
    private static final NodeId COORDINATOR = new NodeId(9, 9);
    private static final Ring RING =
            RingPlanner.first(16, 1, List.of(new Member(REPLICA, "replica", "host", 7000, "region", "zone", 1)));
    private static final Key ABSENT = Key.of(ClusterScenario.CACHE.name(), "{slot}absent");
    private static final Key PRESENT = Key.of(ClusterScenario.CACHE.name(), "{slot}present");
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @Test
    void listsOnlyTheKeyThatHasAValue() {
        assertThat(listKeys(Mutant.NONE)).containsExactly(PRESENT);
    }

    @Test
    void mutantListsTheAbsentKey() {
        assertThat(listKeys(ListingMutants.LIST_INVALIDATED_VALUES)).contains(ABSENT);
    }

    @Test
    void countsOnlyTheKeyThatHasAValue() {
        assertThat(countKeys(Mutant.NONE)).isOne();
        assertThat(countKeys(ListingMutants.SKIP_UNCOUNTED_PARTITIONS)).isZero();
    }

    private static long countKeys(Mutant mutant) {
        World world = storeKeys(mutant);
        List<Long> counts = new ArrayList<>();
        world.runInProcess(REPLICA, process -> process.countInCluster(ABSENT.cache(), TIMEOUT, counts::add));
        assertThat(world.runUntil(() -> !counts.isEmpty(), TIMEOUT)).isTrue();
        return counts.getFirst();
    }

    private static World storeKeys(Mutant mutant) {
        World world = new World(
                1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
        world.addNode(REPLICA, "replica");
        world.publish(RING);
        List<Message> replies = new ArrayList<>();
        ClientEnvironment coordinator =
                world.addClient(COORDINATOR, "coordinator", (from, reply) -> replies.add(reply));
        world.start(REPLICA);
        world.run(Duration.ofSeconds(1));

        Version version = Version.before(coordinator.clock().wallMillis());
        long deadline = coordinator.clock().monotonicNanos() + TIMEOUT.toNanos();
        TypedValue value = TypedValue.string(new byte[] {1});
        for (Key key : List.of(ABSENT, PRESENT)) {
            TypedValue stored =
                    key.equals(ABSENT) ? TagEnvelope.wrap(value, List.of(new TagGeneration("tag", 1))) : value;
            Cell cell = new Cell.Live(version, Cell.NEVER, stored);
            coordinator.network().send(REPLICA, new PeerRequest.Write(1, RING.epoch(), deadline, key, cell));
        }
        world.runUntil(() -> replies.size() == 2, TIMEOUT);
        assertThat(replies).hasSize(2).hasOnlyElementsOfType(PeerReply.WriteReply.class);
        return world;
    }

    private static List<Key> listKeys(Mutant mutant) {
        World world = storeKeys(mutant);
        List<List<Key>> listings = new ArrayList<>();
        world.runInProcess(
                REPLICA,
                process -> process.list(ABSENT.cache(), TIMEOUT, keys -> listings.add(Objects.requireNonNull(keys))));
        assertThat(world.runUntil(() -> !listings.isEmpty(), TIMEOUT)).isTrue();
        return listings.getFirst();
    }
}
