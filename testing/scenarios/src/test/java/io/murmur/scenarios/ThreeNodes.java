package io.murmur.scenarios;

import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A running simulated cluster of three replicas, and one client that sends raw messages. */
record ThreeNodes(World world, ClientEnvironment client, AtomicLong lastClientId) {

    static final List<Member> MEMBERS = IntStream.rangeClosed(1, 3)
            .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone", 1))
            .toList();
    static final Ring RING = RingPlanner.first(16, 3, MEMBERS);

    private static final NodeId CLIENT = new NodeId(9, 9);

    /** Starts the nodes. The callback receives each message for the client. */
    static ThreeNodes start(Mutant mutant, SimulationProfile profile, Consumer<Message> onReply) {
        return start(mutant, profile, RING, onReply);
    }

    /** Starts the nodes with a variant of {@link #RING}. */
    static ThreeNodes start(Mutant mutant, SimulationProfile profile, Ring ring, Consumer<Message> onReply) {
        World world = new World(1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, profile), Transcript.NONE);
        MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
        world.publish(ring);
        ClientEnvironment client = world.addClient(CLIENT, "client", (from, reply) -> onReply.accept(reply));
        world.startAll();
        world.run(Duration.ofSeconds(3));
        return new ThreeNodes(world, client, new AtomicLong());
    }

    void send(NodeId node, Message request) {
        client.network().send(node, request);
    }

    /** Returns the idempotency key of a first attempt, from a new client whose clock is ahead by the given time. */
    IdempotencyKey newOrigin(long aheadMillis) {
        long timestamp =
                Version.before(client.clock().wallMillis() + aheadMillis).timestamp();
        return new IdempotencyKey(
                new Version(timestamp, CLIENT), client.clock().monotonicNanos(), false, lastClientId.incrementAndGet());
    }

    long deadline(Duration timeout) {
        return client.clock().monotonicNanos() + timeout.toNanos();
    }
}
