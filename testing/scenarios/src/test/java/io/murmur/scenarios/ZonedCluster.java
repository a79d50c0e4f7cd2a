package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageSource;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.ProgressMessage;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/**
 * A simulated cluster in three zones, in which only messages between zones take a noticeable time. Counts the bytes of
 * these messages. Requests make the same calls to the engine as the Redis port.
 */
final class ZonedCluster {
    static final Duration ROUND_TRIP = Duration.ofMillis(2);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int PARTITIONS = 1024;
    private static final WorldSettings INSTANT = new WorldSettings(
            new NetworkConditions(0, 0, 1, 1, 0, 1),
            1,
            1,
            1,
            WorldSettings.DEFAULT.failureDetectionDelay(),
            WorldSettings.DEFAULT.maxRestartDelay());

    final World world;
    final Ring ring;

    private final Map<String, Long> bytesByType = new TreeMap<>();

    /** A request that has not started yet. */
    interface Request {
        /** Starts the request on the node's first event loop. The callback runs when it has succeeded. */
        void start(MurmurProcess node, Runnable callback);
    }

    ZonedCluster(int nodes) {
        List<Member> members = IntStream.rangeClosed(1, nodes)
                .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone" + n % 3, 1))
                .toList();
        ring = RingPlanner.first(PARTITIONS, 3, members);
        world = new World(1, INSTANT, this::start, Transcript.NONE);
        members.forEach(member -> world.addNode(member.id(), member.name()));
        world.publish(ring);
        world.startAll();
        world.run(Duration.ofSeconds(3));
    }

    private MurmurProcess start(NodeEnvironment node) throws IOException {
        PeerMessageCodec codec = new PeerMessageCodec(node.clock());
        NodeEnvironment zoned = node.withNetwork((to, message) -> {
            if (zoneOf(to).equals(zoneOf(node.id()))) {
                node.network().send(to, message);
                return;
            }
            if (!isPeriodic(message)) {
                WireWriter frame = new WireWriter();
                codec.write(message, frame);
                bytesByType.merge(message.getClass().getSimpleName(), (long) frame.toByteArray().length, Long::sum);
            }
            world.after(ROUND_TRIP.dividedBy(2), () -> node.network().send(to, message));
        });
        return new MurmurProcess(zoned, Mutant.NONE, SimulationProfile.FULL_SIZE, null, ClusterScenario.CACHES);
    }

    private static boolean isPeriodic(Message message) {
        return message instanceof ClockMessage || message instanceof ProgressMessage;
    }

    private String zoneOf(NodeId node) {
        return Objects.requireNonNull(ring.member(node)).zone();
    }

    /** Returns the bytes sent between zones since the last call, by message type, without periodic messages. */
    Map<String, Long> takeBytes() {
        Map<String, Long> taken = new TreeMap<>(bytesByType);
        bytesByType.clear();
        return taken;
    }

    /** Runs a request until its reply, and returns its latency in round trips. */
    double run(NodeId node, Request request) {
        long startNanos = world.nowNanos();
        boolean[] isDone = {false};
        world.runInProcess(node, process -> request.start((MurmurProcess) process, () -> isDone[0] = true));
        world.runUntil(() -> isDone[0], TIMEOUT);
        assertThat(world.violations()).isEmpty();
        assertThat(isDone[0]).as("the request has ended").isTrue();
        return (double) (world.nowNanos() - startNanos) / ROUND_TRIP.toNanos();
    }

    static Request get(Key key) {
        return call(deadline -> new ClientRequest.Get(0, 0, deadline, key, null));
    }

    static Request set(Key key, byte[] value) {
        return call(deadline -> new ClientRequest.Put(
                0, 0, deadline, key, TypedValue.string(value), ClientRequest.TTL_CACHE_DEFAULT, null));
    }

    private static Request call(LongFunction<ClientRequest> request) {
        return (node, callback) -> node.call(request.apply(deadline(node)), () -> true, reply -> {
            assertThat(((ClientReply.One) reply).result()).isNotInstanceOf(ClientReply.Failed.class);
            callback.run();
        });
    }

    static Request update(Key key, Function<PageContext, UpdateFunction<Boolean>> function) {
        return (node, callback) -> {
            AtomicExecutor operation = node.newPageOperation(Duration.ZERO, () -> true);
            operation.update(
                    key,
                    Consistency.SERIAL,
                    node.monotonicNanos(),
                    deadline(node),
                    null,
                    function.apply(operation.pages(key)),
                    onSuccess(callback));
        };
    }

    static Request transact(List<Key> declared, BiConsumer<TransactionRun, PageSource> body) {
        return (node, callback) -> {
            AtomicExecutor operation = node.newPageOperation(Duration.ZERO, () -> true);
            TransactionRun.Task<Boolean> task = run -> {
                body.accept(run, operation);
                return true;
            };
            operation.transact(
                    declared, Consistency.SERIAL, node.monotonicNanos(), deadline(node), task, onSuccess(callback));
        };
    }

    private static long deadline(MurmurProcess node) {
        return node.monotonicNanos() + TIMEOUT.toNanos();
    }

    private static Consumer<CasOutcome<Boolean>> onSuccess(Runnable callback) {
        return outcome -> {
            assertThat(outcome).isInstanceOf(CasOutcome.Done.class);
            callback.run();
        };
    }
}
