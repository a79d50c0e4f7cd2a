package io.murmur.scenarios;

import static io.murmur.scenarios.ThreeNodes.MEMBERS;
import static io.murmur.scenarios.ThreeNodes.RING;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.WriteAttempts;
import io.murmur.simulation.ClusterScenario;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests plain writes and clears whose client, instead of the coordinator, chooses each new version. */
class ClientRestampTest {

    private static final NodeId A = MEMBERS.get(0).id();
    private static final NodeId B = MEMBERS.get(1).id();
    private static final NodeId C = MEMBERS.get(2).id();
    private static final String CACHE = ClusterScenario.CACHE.name();
    private static final Key KEY = keyIn(0);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long TTL_MILLIS = 60_000;
    private static final Consistency TWO = new Consistency.Count(2);

    /** C alone has a newer cell, and is cut off after A has acknowledged the first attempt. */
    @ParameterizedTest
    @CsvSource({"NONE, false", "RESTAMP_FOR_CLIENT, true"})
    void retriedWriteDoesNotReplaceALaterOne(Mutant mutant, boolean isReplaced) {
        Cluster cluster = new Cluster(mutant);
        Runnable healB = cluster.cut(C, B);
        Runnable healA = cluster.cut(C, A);
        cluster.put(KEY, "concurrent", 300).send(C);
        cluster.run(10);
        healA.run();

        Cluster.Write old = cluster.put(KEY, "old", 0);
        old.send(C);
        cluster.run(20);
        healA = cluster.cut(C, A);
        cluster.run(30);
        old.complete(A);
        cluster.put(KEY, "new", 0).complete(A);
        healA.run();
        healB.run();
        cluster.run(10_000);

        assertThat("old".equals(cluster.text(KEY))).isEqualTo(isReplaced);
    }

    @ParameterizedTest
    @CsvSource({"NONE, true", "RESTAMP_EXTENDS_TTL, false"})
    void restampedWriteKeepsItsExpiryTime(Mutant mutant, boolean isKept) {
        Cluster cluster = new Cluster(mutant);
        cluster.put(KEY, "earlier", 300).complete(A);

        Cluster.Write later = cluster.put(KEY, "later", 0);
        later.complete(B);

        assertThat(cluster.text(KEY)).isEqualTo("later");
        long expiresAtMillis = Objects.requireNonNull(cluster.read(KEY)).expiresAtMillis();
        assertThat(expiresAtMillis == later.first.version().wallMillis() + TTL_MILLIS)
                .isEqualTo(isKept);
    }

    @Test
    void retriedClearKeepsLaterWrites() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.put(KEY, "earlier", 0).complete(A);
        Cluster.Write clear = cluster.clear(0);
        clear.send(A);
        cluster.run(100);
        cluster.put(keyIn(1), "later", 0).complete(A);

        clear.complete(B);

        assertThat(cluster.text(KEY)).isNull();
        assertThat(cluster.text(keyIn(1))).isEqualTo("later");
    }

    @Test
    void clearSucceedsUnderContinuousWrites() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.writeContinuously(IntStream.range(0, RING.partitions())
                .mapToObj(ClientRestampTest::keyIn)
                .toList());
        cluster.run(20);

        assertThat(cluster.clear(-10).complete(B)).isBetween(2, 8);
    }

    @Test
    void writeFromASlowClockSucceedsUnderContinuousWrites() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.writeContinuously(List.of(KEY));
        cluster.run(20);

        assertThat(cluster.put(KEY, "behind", -200).complete(B)).isBetween(2, 8);
    }

    private static Key keyIn(int partition) {
        return IntStream.iterate(0, n -> n + 1)
                .mapToObj(n -> Key.of(CACHE, "key" + n))
                .filter(key -> RING.partitionOf(key.slot()) == partition)
                .findFirst()
                .orElseThrow();
    }

    private static final class Cluster {
        private final Map<Long, ClientReply> replies = new HashMap<>();
        private final ThreeNodes nodes;
        private long lastId;

        Cluster(Mutant mutant) {
            nodes = ThreeNodes.start(
                    mutant, SimulationProfile.HINTS_ALONE, reply -> replies.put(reply.id(), (ClientReply) reply));
        }

        Runnable cut(NodeId one, NodeId other) {
            return nodes.world().cut(Set.of(one), Set.of(other));
        }

        void run(long millis) {
            nodes.world().run(Duration.ofMillis(millis));
        }

        /** Writes each key once a millisecond, with versions from the coordinators. */
        void writeContinuously(List<Key> keys) {
            for (Key key : keys) {
                nodes.send(MEMBERS.get(key.slot() % 3).id(), putRequest(key, "load", Consistency.SERIAL, null));
            }
            nodes.world().after(Duration.ofMillis(1), () -> writeContinuously(keys));
        }

        Write put(Key key, String text, long aheadMillis) {
            return new Write(aheadMillis, origin -> putRequest(key, text, TWO, origin));
        }

        private ClientRequest putRequest(Key key, String text, Consistency level, @Nullable IdempotencyKey origin) {
            TypedValue value = TypedValue.string(text.getBytes(UTF_8));
            return new ClientRequest.Put(
                    ++lastId,
                    RING.epoch(),
                    nodes.deadline(TIMEOUT),
                    key,
                    value,
                    TTL_MILLIS,
                    level,
                    false,
                    false,
                    origin,
                    List.of());
        }

        Write clear(long aheadMillis) {
            return new Write(
                    aheadMillis,
                    origin -> new ClientRequest.Clear(++lastId, RING.epoch(), nodes.deadline(TIMEOUT), CACHE, origin));
        }

        Cell.@Nullable Live read(Key key) {
            nodes.send(A, new ClientRequest.Get(++lastId, RING.epoch(), nodes.deadline(TIMEOUT), key, Consistency.ALL));
            return ((ClientReply.Value) ((ClientReply.One) await(lastId)).result()).cell();
        }

        @Nullable
        String text(Key key) {
            Cell.Live cell = read(key);
            return cell == null ? null : new String(cell.bytes(), UTF_8);
        }

        private ClientReply await(long id) {
            assertThat(nodes.world().runUntil(() -> replies.containsKey(id), TIMEOUT))
                    .isTrue();
            return Objects.requireNonNull(replies.get(id));
        }

        final class Write {
            private final IdempotencyKey first;
            private final WriteAttempts attempts;
            private final Function<IdempotencyKey, ClientRequest> requests;

            Write(long aheadMillis, Function<IdempotencyKey, ClientRequest> requests) {
                this.first = nodes.newOrigin(aheadMillis);
                this.attempts = new WriteAttempts(first, false, timestamp -> timestamp + 1);
                this.requests = requests;
            }

            WriteAttempts.Attempt send(NodeId node) {
                WriteAttempts.Attempt attempt = attempts.next(requests);
                nodes.send(node, attempt.request());
                return attempt;
            }

            ClientReply.Result attempt(NodeId node) {
                WriteAttempts.Attempt attempt = send(node);
                return ((ClientReply.One) attempts.onReply(
                                attempt, await(attempt.request().id())))
                        .result();
            }

            /** Restamps the write until it succeeds, and returns the number of attempts. */
            int complete(NodeId node) {
                int count = 1;
                while (attempt(node) instanceof ClientReply.Failed failed) {
                    assertThat(attempts.canRestamp()).as("%s", failed).isTrue();
                    assertThat(++count).isLessThan(20);
                }
                return count;
            }
        }
    }
}
