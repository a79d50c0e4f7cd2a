package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.NotDone;
import io.murmur.simulation.register.RegisterOperation.Result;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Verifies that a retried atomic operation takes effect exactly once when plain writes to its key precede or follow it.
 */
class RetriedOperationTest {

    private static final List<Member> MEMBERS = IntStream.rangeClosed(1, 5)
            .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone", 1))
            .toList();
    private static final Ring RING = RingPlanner.first(16, 3, MEMBERS);
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "counter");
    private static final List<NodeId> REPLICAS = RING.owners(RING.partitionOf(KEY.slot()));

    /** Nodes without a copy of the key, so that every reply crosses the network, where the mutants alter it. */
    private static final List<NodeId> COORDINATORS = MEMBERS.stream()
            .map(Member::id)
            .filter(node -> !REPLICAS.contains(node))
            .toList();

    private static final RegisterAction PUT = new RegisterAction.Write("10", RegisterAction.FOREVER, false);
    private static final RegisterAction INCREMENT = new RegisterAction.Increment(1);
    private static final RegisterAction READ = new RegisterAction.Read();
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int SEEDS = 5;

    @Test
    void retryAppliesOnceAfterPut() {
        assertSucceedsOnceAfter("11", PUT);
    }

    @Test
    void retryAppliesOnceAfterAtomicOperationsAndDelete() {
        assertSucceedsOnceAfter("1", PUT, INCREMENT, INCREMENT, new RegisterAction.Delete(false));
    }

    @Test
    void retryAppliesOnceAfterClear() {
        assertSucceedsOnceAfter("1", PUT, new RegisterAction.Clear());
    }

    private static void assertSucceedsOnceAfter(String sum, RegisterAction... earlier) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            Client client = new Client(seed, Mutant.NONE);
            List.of(earlier).forEach(client::run);

            assertThat(client.incrementDuringPause()).as("seed %d", seed).isEqualTo(new Done(sum));
            assertThat(client.run(READ)).as("seed %d", seed).isEqualTo(new Done(sum));
        }
    }

    @Test
    void isNotAppliedAgainAfterPutReplacedItsResult() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            Client client = new Client(seed, Mutant.NONE);

            assertThat(client.retryAfterOverwrite()).as("seed %d", seed).isEqualTo(new Done("1"));
            assertThat(client.run(READ)).as("seed %d", seed).isEqualTo(new Done("10"));
        }
    }

    @Test
    void mutantWithoutHistoryCannotDetermineTheOutcome() {
        Client client = new Client(1, ExactlyOnceMutants.OMIT_KEY_HISTORY);
        client.run(PUT);

        assertThat(client.incrementDuringPause()).isEqualTo(new NotDone("superseded"));
    }

    @Test
    void mutantThatIgnoresOverwrittenResultsIncrementsTwice() {
        assertThat(new Client(1, ExactlyOnceMutants.IGNORE_OVERWRITTEN_RESULTS).retryAfterOverwrite())
                .isEqualTo(new Done("11"));
    }

    /** A client of a new cluster. */
    private static final class Client {
        private static final NodeId ID = new NodeId(9, 9);

        private final World world;
        private final ClientEnvironment environment;

        Client(long seed, Mutant mutant) {
            world = new World(
                    seed, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RING);
            environment = world.addClient(ID, "client", (from, reply) -> {});
            world.startAll();
            world.run(Duration.ofSeconds(3));
        }

        /**
         * Sends one increment through two coordinators while the replicas are paused, and returns the retry's result.
         */
        Result incrementDuringPause() {
            Version name = newName();
            REPLICAS.forEach(node -> world.stall(node, Duration.ofMillis(300)));
            CompletableFuture<Result> first = send(0, INCREMENT, new IdempotencyKey(name, 0, false, ID.low()));
            world.run(Duration.ofMillis(100));
            CompletableFuture<Result> retry = send(1, INCREMENT, new IdempotencyKey(name, 0, true, ID.low()));
            await(first);
            return await(retry);
        }

        /** Increments, overwrites the sum, and returns the result of a retry of the increment. */
        Result retryAfterOverwrite() {
            Version name = newName();
            assertThat(await(send(0, INCREMENT, new IdempotencyKey(name, 0, false, ID.low()))))
                    .isEqualTo(new Done("1"));
            run(PUT);
            return await(send(1, INCREMENT, new IdempotencyKey(name, 0, true, ID.low())));
        }

        Result run(RegisterAction action) {
            Result result = await(send(0, action, null));
            assertThat(result).isInstanceOf(Done.class);
            return result;
        }

        private Version newName() {
            return new Version(Version.before(environment.clock().wallMillis()).timestamp(), ID);
        }

        private CompletableFuture<Result> send(
                int coordinator, RegisterAction action, @Nullable IdempotencyKey origin) {
            CompletableFuture<Result> result = new CompletableFuture<>();
            world.runInProcess(COORDINATORS.get(coordinator), node -> {
                if (origin == null) {
                    ((MurmurProcess) node).changePlainly(KEY, action, TIMEOUT, null, result::complete);
                } else {
                    node.change(KEY, action, TIMEOUT, origin, result::complete);
                }
            });
            return result;
        }

        private Result await(CompletableFuture<Result> result) {
            assertThat(world.runUntil(result::isDone, TIMEOUT.multipliedBy(2)))
                    .as("the coordinator answers")
                    .isTrue();
            return result.join();
        }
    }
}
