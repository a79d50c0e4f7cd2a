package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Verifies the validation and lifetime of tag records, and counts the requests between nodes that tags cause. */
class TagRecordsTest {

    private static final List<Member> MEMBERS = Stream.of(1, 2, 3)
            .map(n -> new Member(new NodeId(n, n), "n" + n, "host" + n, 7000, "region", "zone" + n, 1))
            .toList();
    private static final String CACHE = ClusterScenario.CACHE.name();
    private static final String TAG = "customer:42";
    private static final Key RECORD = TagRecord.key(CACHE, TAG);
    private static final Key KEY = Key.of(CACHE, "order");
    private static final byte[] VALUE = {1};
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Test
    void invalidationIsOnePaxosRoundWhateverTheNumberOfEntries() {
        for (int entries : List.of(1, 200)) {
            Cluster cluster = new Cluster(Mutant.NONE);
            for (int i = 0; i < entries; i++) {
                cluster.put(Key.of(CACHE, "k" + i), Duration.ofHours(1));
            }
            // An accept request to each of the two other replicas.
            assertThat(cluster.requestsOf(cluster::invalidate))
                    .hasSize(2)
                    .allMatch(request -> request instanceof PeerRequest single
                            && single.key().equals(RECORD));
            assertThat(cluster.get(Key.of(CACHE, "k" + (entries - 1))).cell()).isNull();
        }
    }

    @Test
    void putWithExistingTagRunsNoPaxosRoundForTheTag() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.put(KEY, Duration.ofHours(1));
        assertThat(cluster.requestsOf(() -> cluster.put(KEY, Duration.ofHours(1))))
                .isNotEmpty()
                .noneMatch(request -> request instanceof PeerRequest.Prepare
                        || (request instanceof PeerRequest.Accept accept
                                && !accept.key().equals(KEY)));
    }

    @Test
    void firstReadDeletesInvalidatedEntry() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.put(KEY, Duration.ofHours(1));
        cluster.invalidate();
        assertThat(cluster.requestsOf(() -> cluster.get(KEY)))
                .anyMatch(request -> request instanceof PeerRequest.Accept accept
                        && accept.key().equals(KEY)
                        && accept.cell() instanceof Cell.Tombstone);
    }

    @Test
    void recordExpiresAfterItsEntries() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.put(KEY, TIMEOUT);
        cluster.world.run(Duration.ofMinutes(1));
        assertThat(cluster.get(RECORD).cell()).isNotNull();
        cluster.world.run(Duration.ofMinutes(2));
        assertThat(cluster.get(RECORD).cell()).isNull();
    }

    @Test
    void recordIsExtendedWithTheTtlOfAnEntry() {
        assertThat(survivesWithLongerTtl(Mutant.NONE)).isTrue();
        assertThat(survivesWithLongerTtl(TagMutants.SKIP_TAG_EXTENSION)).isFalse();
    }

    private static boolean survivesWithLongerTtl(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.put(KEY, TIMEOUT);
        cluster.call(deadline -> new ClientRequest.AtomicUpdate(
                0,
                0,
                deadline,
                KEY,
                new AtomicOperation.Replace(
                        TypedValue.string(VALUE), Duration.ofHours(1).toMillis())));
        cluster.world.run(Duration.ofMinutes(3));
        return cluster.get(KEY).cell() != null;
    }

    @Test
    void replicaThatMissedTheInvalidationServesNoStaleEntry() {
        assertThat(isServedByStaleReplica(Mutant.NONE)).isFalse();
        assertThat(isServedByStaleReplica(TagMutants.READ_TAGS_AT_ONE)).isTrue();
    }

    private static boolean isServedByStaleReplica(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.put(KEY, Duration.ofHours(1));
        cluster.world.run(TIMEOUT);
        cluster.world.crash(MEMBERS.get(0).id());
        cluster.world.run(TIMEOUT);
        cluster.invalidate();
        // The coordinator of the invalidation holds the hint.
        cluster.world.crash(MEMBERS.get(1).id());
        cluster.world.run(TIMEOUT);
        cluster.world.start(MEMBERS.get(0).id());
        cluster.world.run(TIMEOUT);
        return cluster.get(KEY).cell() != null;
    }

    @Test
    void delayedWriteIsInvisibleToTheNextOperationInItsBatch() {
        Cluster cluster = new Cluster(Mutant.NONE);
        List<TagGeneration> tags = cluster.acquire(TIMEOUT);
        cluster.invalidate();
        cluster.send(deadline -> new ClientRequest.AtomicUpdate(
                0, 0, deadline, KEY, new AtomicOperation.Increment(10, 0), false, null, tags, Consistency.SERIAL));
        ClientReply.Result sum = cluster.call(
                deadline -> new ClientRequest.AtomicUpdate(0, 0, deadline, KEY, new AtomicOperation.Increment(1, 0)));
        assertThat(Objects.requireNonNull(((ClientReply.Changed) sum).value()).bytes())
                .containsExactly('1');
    }

    private static final class Cluster {

        private final List<Message> requests = new ArrayList<>();
        private final World world;

        Cluster(Mutant mutant) {
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    node -> new MurmurProcess(
                            node.withNetwork((to, message) -> {
                                Envelopes.parts(message).stream()
                                        .filter(part -> part instanceof PeerRequest || part instanceof SyncRequest)
                                        .forEach(requests::add);
                                node.network().send(to, message);
                            }),
                            mutant,
                            SimulationProfile.HINTS_ALONE,
                            null,
                            ClusterScenario.CACHES),
                    Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RingPlanner.first(16, 3, MEMBERS));
            world.startAll();
            world.run(TIMEOUT);
        }

        List<Message> requestsOf(Runnable action) {
            world.run(TIMEOUT);
            requests.clear();
            action.run();
            world.run(TIMEOUT);
            return List.copyOf(requests);
        }

        List<TagGeneration> acquire(Duration ttl) {
            ClientReply.Changed record = (ClientReply.Changed)
                    call(deadline -> new ClientRequest.AcquireTag(0, 0, deadline, CACHE, TAG, ttl.toMillis()));
            return List.of(new TagGeneration(TAG, TagRecord.generation(Objects.requireNonNull(record.value()))));
        }

        void put(Key key, Duration ttl) {
            List<TagGeneration> tags = acquire(ttl);
            call(deadline -> new ClientRequest.Put(
                    0,
                    0,
                    deadline,
                    key,
                    TypedValue.string(VALUE),
                    ttl.toMillis(),
                    Consistency.QUORUM,
                    false,
                    false,
                    null,
                    tags));
        }

        void invalidate() {
            call(deadline -> new ClientRequest.Delete(0, 0, deadline, RECORD, Consistency.SERIAL));
        }

        ClientReply.Value get(Key key) {
            return (ClientReply.Value) call(deadline -> new ClientRequest.Get(0, 0, deadline, key, Consistency.QUORUM));
        }

        /** Sends a request to the first running node, and returns the list that will receive the reply. */
        List<ClientReply> send(LongFunction<ClientRequest> request) {
            List<ClientReply> replies = new ArrayList<>();
            world.runInProcess(
                    world.nodes().stream().filter(world::isUp).findFirst().orElseThrow(), process -> {
                        MurmurProcess node = (MurmurProcess) process;
                        long now = node.monotonicNanos();
                        node.engine().call(request.apply(now + TIMEOUT.toNanos()), now, Runnable::run, replies::add);
                    });
            return replies;
        }

        ClientReply.Result call(LongFunction<ClientRequest> request) {
            List<ClientReply> replies = send(request);
            world.runUntil(() -> !replies.isEmpty(), TIMEOUT);
            ClientReply.Result result = ((ClientReply.One) replies.getFirst()).result();
            assertThat(result).isNotInstanceOf(ClientReply.Failed.class);
            return result;
        }
    }
}
