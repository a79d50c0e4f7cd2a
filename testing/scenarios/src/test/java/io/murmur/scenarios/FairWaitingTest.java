package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Ints;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.peer.TrackingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.ProcessFactory;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Six clients at three nodes pass one token through a list, with the requests of the Java client
 * (docs/design/collections.md#waiting-for-keys).
 */
class FairWaitingTest {
    private static final int CLIENTS = 6;
    private static final int TURNS = 90;

    /** A client misses a turn if it is just renewing its long poll. */
    private static final int MAX_WAITED_TURNS = 2 * CLIENTS;

    @Test
    void slowClientGetsItsTurns() {
        assertThat(new TokenRing(1, Mutant.NONE).longestWait()).isLessThanOrEqualTo(MAX_WAITED_TURNS);
        for (Mutant mutant : List.of(
                TrackingMutants.HIDE_WAITERS, ViewMutants.FORGET_TIME_WAITED, ViewMutants.OMIT_WAITERS_FROM_POP)) {
            assertThat(new TokenRing(1, mutant).longestWait()).as("%s", mutant).isGreaterThan(MAX_WAITED_TURNS);
        }
    }

    @Test
    void turnsContinueWhileTicketsAreLostOrLateAndAreFairAfterwards() {
        for (int seed = 1; seed <= Integer.getInteger("seeds", 10); seed++) {
            TokenRing ring = new TokenRing(seed, Mutant.NONE);
            ring.hasFaults = true;
            ring.runTurns(TURNS);
            ring.hasFaults = false;
            assertThat(ring.longestWait()).as("seed %s", seed).isLessThanOrEqualTo(MAX_WAITED_TURNS);
        }
    }

    private static final class TokenRing {
        private final World world;
        private final List<Integer> turns = new ArrayList<>();
        private boolean hasFaults;

        TokenRing(long seed, Mutant mutant) {
            Random random = new Random(seed);
            ProcessFactory nodes = MurmurProcess.with(mutant, SimulationProfile.HINTS_ALONE);
            ProcessFactory faulty = given -> nodes.start(given.withNetwork((to, message) -> {
                if (!hasFaults || !(message instanceof TrackingMessage) || random.nextBoolean()) {
                    given.network().send(to, message);
                } else if (random.nextBoolean()) {
                    given.timers()
                            .after(
                                    Duration.ofMillis(random.nextInt(300)),
                                    () -> given.network().send(to, message));
                }
            }));
            world = new World(seed, WorldSettings.DEFAULT, faulty, Transcript.NONE);
            ThreeNodes.MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(ThreeNodes.RING);
            world.conditions(new NetworkConditions(0, 0, 100, 900, 0, 900));
            world.startAll();
            world.run(Duration.ofSeconds(3));
            new Client(0).pass();
            IntStream.range(1, CLIENTS).forEach(index -> new Client(index).poll());
        }

        void runTurns(int count) {
            turns.clear();
            assertThat(world.runUntil(() -> turns.size() >= count, Duration.ofSeconds(count)))
                    .isTrue();
        }

        /** Returns the most turns of others that a client has waited through, once all leases have been renewed. */
        int longestWait() {
            world.run(Duration.ofSeconds(3));
            runTurns(TURNS);
            int[] waited = new int[CLIENTS];
            int longest = 0;
            for (int holder : turns) {
                Arrays.setAll(waited, client -> client == holder ? 0 : waited[client] + 1);
                longest = Math.max(longest, Ints.max(waited));
            }
            return longest;
        }

        /** Client 0 is slow to react to an announcement, and has short long polls. */
        private final class Client {
            private final int index;
            private final ClientEnvironment environment;
            private Consumer<Elements> callback = ignored -> {};
            private long lastId;
            private long startNanos;
            private boolean areOthersWaiting;

            Client(int index) {
                this.index = index;
                this.environment = world.addClient(
                        new NodeId(9, index),
                        "client" + index,
                        (from, reply) -> callback.accept((Elements) ((ClientReply.One) reply).result()));
            }

            void pass() {
                List<ViewElement> token = List.of(ViewElement.named(new byte[1]));
                call(ViewOperation.of(Opcode.LIST_ADD_LAST, token), added -> poll());
            }

            void poll() {
                startNanos = world.nowNanos();
                if (areOthersWaiting) {
                    await();
                } else {
                    take();
                }
            }

            private void await() {
                long waitedMillis = (world.nowNanos() - startNanos) / 1_000_000;
                call(ViewOperation.of(Opcode.LIST_AWAIT, List.of(), index == 0 ? 100 : 1000, waitedMillis), result -> {
                    if (result.number() == 0) {
                        await();
                    } else {
                        environment.timers().after(Duration.ofMillis(index == 0 ? 20 : 0), this::take);
                    }
                });
            }

            private void take() {
                call(ViewOperation.of(Opcode.LIST_POP_FIRST, List.of(), 1), result -> {
                    areOthersWaiting = result.number() > 0;
                    if (result.elements().isEmpty()) {
                        await();
                    } else {
                        turns.add(index);
                        environment.timers().after(Duration.ofMillis(30), this::pass);
                    }
                });
            }

            private void call(ViewOperation operation, Consumer<Elements> onResult) {
                callback = onResult;
                long deadline = environment.clock().monotonicNanos()
                        + Duration.ofSeconds(5).toNanos();
                Consistency level = operation.type().isWrite() ? Consistency.SERIAL : Consistency.QUORUM;
                ClientRequest request = new ClientRequest.View(
                        ++lastId, 0, deadline, SingleKeyClient.KEY, operation, ClientRequest.TTL_NONE, level, null);
                environment.network().send(ThreeNodes.MEMBERS.get(index % 3).id(), request);
            }
        }
    }
}
