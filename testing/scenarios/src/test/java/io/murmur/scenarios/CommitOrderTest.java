package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.C;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.TIMEOUT;
import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionCluster.counter;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.common.primitives.Ints;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.Publication;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.paxos.BlindWrite;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.CommitMessages;
import io.murmur.redis.session.Subscriptions;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.simulation.World;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that all nodes deliver messages in commit order, although each link has its own delay. */
class CommitOrderTest {
    private static final int SEEDS = Integer.getInteger("seeds", 8);

    @Test
    void messagesArriveInOrderWithoutTimeouts() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Run run = new Run(Mutant.NONE, seed);
            run.contend();
            assertThat(run.violation()).as("seed %d", seed).isNull();
        }
    }

    @Test
    void lostMessagesOnlyDelayTheOthers() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Run run = new Run(Mutant.NONE, seed);
            World world = run.cluster.world;
            world.conditions(world.conditions().withLoss(0.01).withDuplication(0.05));
            world.after(Duration.ofMillis(run.random.nextInt(300)), () -> world.stall(SECOND, Duration.ofMillis(450)));
            world.after(Duration.ofMillis(run.random.nextInt(800)), () -> run.cluster.lose(FIRST));
            run.contend();
            for (int tick = 0; tick < 10; tick++) {
                run.channels.values().forEach(Channels::tick);
            }
            assertThat(run.violation()).as("seed %d", seed).isNull();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"AWAIT_ONE_PREDECESSOR", "DROP_STAMP_OF_TOMBSTONE", "OVERWRITE_STAMP_BLINDLY"})
    void mutantBreaksTheOrder(Mutant mutant) {
        assertThat(IntStream.range(0, 16).anyMatch(seed -> {
                    Run run = new Run(mutant, seed);
                    run.contend();
                    return run.violation() != null;
                }))
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void messageDoesNotWaitForAbortedTransaction(Path path) {
        Run run = new Run(Mutant.NONE, 0);
        run.write(THIRD, Path.ATOMIC, List.of(A), false, true).result();
        run.cluster.hold(sent -> sent.is(TransactionStage.VOTE)
                && sent.from().equals(FIRST)
                && sent.to().equals(THIRD));
        TransactionCluster.Hold decision = run.cluster.hold(sent -> sent.is(TransactionStage.DECIDE));
        run.write(FIRST, Path.TRANSACTION, List.of(A, B), false, true);
        decision.await();
        run.cluster.lose(FIRST);
        decision.drop();
        run.write(SECOND, path, List.of(A), false, true).result();
        run.cluster.finish();

        assertThat(run.violation()).isNull();
    }

    @Test
    void retryOnAnotherNodeFollowsTheFirstAttempt() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        Version id = new Version(
                Version.before(cluster.engine(FIRST).clock().wallMillis()).timestamp(), new NodeId(9, 9));
        List<Publication> sent = new ArrayList<>();
        for (NodeId node : List.of(FIRST, SECOND)) {
            CommitMessages messages = new CommitMessages(new Channels(sent::add));
            cluster.<Boolean>start(node, (process, callback) -> {
                        long now = process.monotonicNanos();
                        IdempotencyKey origin = new IdempotencyKey(id, now, node.equals(SECOND), 9);
                        Requester client = Requester.UNKNOWN.withPublishers(key -> messages);
                        process.engine()
                                .shardOf(A)
                                .submit(
                                        new AtomicRequest.OneKey<>(
                                                A,
                                                Consistency.SERIAL,
                                                now,
                                                now + TIMEOUT.toNanos(),
                                                origin,
                                                client,
                                                new BlindWrite(counter(1, id).value(), Cell.NEVER)),
                                        Runnable::run,
                                        callback);
                    })
                    .result();
            messages.publish();
        }
        List<Publication.Position> positions = sent.stream()
                .map(message -> Objects.requireNonNull(message.position()))
                .toList();
        assertThat(positions.getLast().predecessors())
                .containsExactly(positions.getFirst().stamp());
    }

    @Test
    void transactionThatOnlyReadsKeepsTheStamp() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE);
        long now = cluster.engine(SECOND).clock().wallMillis();
        long stamp = MessageStamps.first(now, 0);
        cluster.store(
                SECOND,
                A,
                counter(1, new Version(Version.before(now).timestamp(), FIRST)).withMessageStamp(stamp));
        cluster.lose(FIRST);

        cluster.read(List.of(A));
        cluster.finish();

        Cell rewritten = Objects.requireNonNull(cluster.stored(THIRD, A));
        assertThat(rewritten.isRewrite()).isTrue();
        assertThat(rewritten.messageStamp()).isEqualTo(stamp);
    }

    enum Path {
        BLIND,
        ATOMIC,
        TRANSACTION,
        UNDECLARED_KEYS
    }

    /**
     * A successful write, whose value is its id.
     *
     * @param replaced the previous value of each key, or 0 if that is absent or unknown
     */
    private record Write(int id, NodeId node, Map<Key, Integer> replaced, boolean hasMessage, long start, long end) {}

    private record Inbox(List<Integer> ids) implements Channels.Subscriber {
        @Override
        public Executor loop() {
            return Runnable::run;
        }

        @Override
        public void deliver(Publication message) {
            ids.add(Ints.fromByteArray(message.content()));
        }

        @Override
        public void onLoss() {
            throw new AssertionError("a loss was reported");
        }
    }

    private static final class Run {
        final TransactionCluster cluster;
        final Random random;
        final Map<NodeId, Channels> channels = new LinkedHashMap<>();
        private final List<Inbox> inboxes = new ArrayList<>();
        private final Map<Integer, Write> writes = new LinkedHashMap<>();
        private final Map<List<NodeId>, Duration> delays = new HashMap<>();
        private int lastId;

        Run(Mutant mutant, int seed) {
            cluster = new TransactionCluster(mutant, 3 + seed % 2, seed);
            random = new Random(cluster.world.newRandom().nextLong());
            for (NodeId node : cluster.world.nodes()) {
                Channels ofNode = new Channels(message -> broadcast(node, message));
                inboxes.add(new Inbox(new ArrayList<>()));
                ofNode.add(inboxes.getLast(), Subscriptions.Kind.CHANNEL, "");
                channels.put(node, ofNode);
                cluster.world.skew(node, random.nextInt(50));
            }
        }

        private void broadcast(NodeId from, Publication message) {
            channels.forEach((to, receiver) -> {
                if (!to.equals(from)) {
                    Duration delay =
                            delays.computeIfAbsent(List.of(from, to), link -> Duration.ofMillis(random.nextInt(300)));
                    cluster.world.after(delay, () -> receiver.received(message));
                }
            });
        }

        /** Runs clients that write a few keys through random nodes, until all messages have reached all nodes. */
        void contend() {
            for (int clients = 1 + random.nextInt(12); clients > 0; clients--) {
                cluster.repeat(() -> {
                    List<NodeId> nodes = channels.keySet().stream()
                            .filter(cluster.world::isUp)
                            .toList();
                    List<Path> paths = List.of(Path.values());
                    Path path = paths.get(random.nextInt(paths.size()));
                    List<Key> keys = new ArrayList<>(List.of(A, B, C));
                    Collections.shuffle(keys, random);
                    return write(
                            nodes.get(random.nextInt(nodes.size())),
                            path,
                            keys.subList(0, path == Path.BLIND || path == Path.ATOMIC ? 1 : 2),
                            random.nextInt(4) == 0,
                            random.nextInt(3) > 0);
                });
            }
            cluster.world.run(Duration.ofMillis(900));
            cluster.finish();
        }

        Pending<Map<Key, Integer>> write(NodeId node, Path path, List<Key> keys, boolean deletes, boolean hasMessage) {
            int id = ++lastId;
            long start = cluster.world.nowNanos();
            CommitMessages messages = new CommitMessages(Objects.requireNonNull(channels.get(node)));
            if (hasMessage) {
                messages.list().add(new Publication(false, new byte[0], Ints.toByteArray(id)));
            }
            Requester client = Requester.INTERNAL.withPublishers(key -> messages.ifAny());
            Cell cell = deletes ? new Cell.Tombstone(Version.ZERO) : counter(id, Version.ZERO);
            return cluster.start(
                    node,
                    (process, callback) -> submit(process, path, keys, cell, client, outcome -> {
                        if (outcome instanceof CasOutcome.Done<Map<Key, Integer>> done) {
                            writes.put(
                                    id,
                                    new Write(id, node, done.result(), hasMessage, start, cluster.world.nowNanos()));
                            messages.publish();
                        }
                        callback.accept(outcome);
                    }));
        }

        private static void submit(
                MurmurProcess process,
                Path path,
                List<Key> keys,
                Cell cell,
                Requester client,
                Consumer<CasOutcome<Map<Key, Integer>>> callback) {
            Key key = keys.getFirst();
            long now = process.monotonicNanos();
            long deadline = now + TIMEOUT.toNanos();
            switch (path) {
                case BLIND ->
                    process.call(
                            cell instanceof Cell.Live live
                                    ? new ClientRequest.Put(0, 0, deadline, key, live.value(), 0, Consistency.QUORUM)
                                    : new ClientRequest.Delete(0, 0, deadline, key, Consistency.QUORUM),
                            client,
                            reply -> callback.accept(
                                    ((ClientReply.One) reply).result() instanceof ClientReply.Failed failed
                                            ? new CasOutcome.Failed<>(failed.failure())
                                            : new CasOutcome.Done<>(Map.of(key, 0), null, 0)));
                case ATOMIC -> {
                    UpdateFunction<Map<Key, Integer>> swap = (current, wallMillis) -> cell instanceof Cell.Live live
                            ? new Update.Put<>(live.value(), Cell.NEVER, Map.of(key, count(current)))
                            : new Update.Remove<>(Map.of(key, count(current)), true);
                    process.engine()
                            .shardOf(key)
                            .submit(
                                    new AtomicRequest.OneKey<>(
                                            key, Consistency.SERIAL, now, deadline, null, client, swap),
                                    Runnable::run,
                                    callback);
                }
                case TRANSACTION, UNDECLARED_KEYS ->
                    process.transact(
                            path == Path.TRANSACTION ? keys : List.of(),
                            TIMEOUT,
                            client,
                            view -> {
                                Map<Key, Integer> replaced = Maps.toMap(keys, each -> count(view.get(each)));
                                keys.forEach(each -> view.put(each, cell));
                                return CompletableFuture.completedFuture(replaced);
                            },
                            callback);
            }
        }

        /** Describes a missing, repeated or overtaken message, or returns null if there is none. */
        @Nullable
        String violation() {
            List<Integer> published = writes.values().stream()
                    .filter(Write::hasMessage)
                    .map(Write::id)
                    .sorted()
                    .toList();
            for (Inbox inbox : inboxes) {
                if (!inbox.ids().stream().sorted().toList().equals(published)) {
                    return "received " + inbox.ids().size() + " messages of " + published.size();
                }
                List<Write> received = inbox.ids().stream()
                        .map(id -> Objects.requireNonNull(writes.get(id)))
                        .toList();
                for (int i = 0; i < received.size(); i++) {
                    for (Write earlier : received.subList(0, i)) {
                        if (mustPrecede(received.get(i), earlier)) {
                            return earlier + " has overtaken " + received.get(i);
                        }
                    }
                }
            }
            return null;
        }

        private boolean mustPrecede(Write one, Write other) {
            Set<Key> common =
                    Sets.intersection(one.replaced().keySet(), other.replaced().keySet());
            for (Key key : common) {
                for (Write each = other;
                        each != null;
                        each = writes.get(each.replaced().get(key))) {
                    if (each.id() == one.id()) {
                        return true;
                    }
                }
            }
            return one.end() < other.start() && (!common.isEmpty() || one.node().equals(other.node()));
        }
    }
}
