package io.murmur.engine;

import io.murmur.cluster.Liveness;
import io.murmur.cluster.Network;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Timers;
import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies of one key as each of its owners holds them, for an operator who wonders. Every owner is asked for its cell, as a coordinator asks, this node over the
 * same way; nothing is written, decided or mended by the answers. On the shard's thread.
 */
public final class KeyReplicas {

    /** What it needs of the world. */
    record Environment(
            Clock clock, Timers timers, Network network, PeerCalls calls, Liveness liveness, RingSource ring) {}

    /** One owner's copy. */
    public record Copy(NodeId owner, boolean isNext, Answer answer) {}

    /** What an owner has said. */
    public sealed interface Answer {
        /** Its cell, null when it holds none. */
        record Holds(@Nullable Cell cell) implements Answer {}

        /** Nothing of use; why, for people. */
        record Nothing(String why) implements Answer {}
    }

    /**
     * All of them.
     *
     * @param ring by which they were asked
     * @param copies in the order of preference, next owners of a moving partition behind the owners
     */
    public record Seen(Ring ring, int partition, List<Copy> copies) {

        /** The greatest of all cells that were seen; null when there is none. */
        public @Nullable Cell newest() {
            Cell newest = null;
            for (Copy copy : copies) {
                if (copy.answer() instanceof Answer.Holds holds) {
                    newest = Cell.merge(newest, holds.cell());
                }
            }
            return newest;
        }
    }

    private final Environment environment;
    private final Duration patience;

    /** @param patience with an owner that does not answer */
    KeyReplicas(Environment environment, Duration patience) {
        this.environment = environment;
        this.patience = patience;
    }

    /**
     * Asks all owners, and, when the partition is moving, those who are to be.
     *
     * @param key one of this shard's
     * @param replicas of its cache
     * @param then called once, when all have answered or the patience is over
     */
    public void ask(Key key, int replicas, Consumer<Seen> then) {
        Ring ring = environment.ring().current();
        int partition = ring.partitionOf(key.slot());
        List<NodeId> owners = ring.owners(partition, replicas);
        Set<NodeId> all = new LinkedHashSet<>(owners);
        all.addAll(ring.nextOwners(partition, replicas));
        Map<NodeId, Answer> answers = new HashMap<>();
        List<Long> ids = new ArrayList<>();
        Timer[] timer = new Timer[1];
        Runnable ended = () -> {
            if (timer[0] != null) {
                timer[0].cancel();
            }
            then.accept(new Seen(
                    ring,
                    partition,
                    all.stream()
                            .map(owner -> new Copy(
                                    owner,
                                    !owners.contains(owner),
                                    answers.getOrDefault(
                                            owner,
                                            new Answer.Nothing(
                                                    "it did not answer within " + patience.toMillis() + " ms"))))
                            .toList()));
        };
        long deadlineNanos = environment.clock().monotonicNanos() + patience.toNanos();
        for (NodeId owner : all) {
            if (!environment.liveness().isAlive(owner)) {
                answers.put(owner, new Answer.Nothing("it is away"));
                continue;
            }
            long id = environment.calls().open((from, reply) -> {
                if (from.equals(owner) && answers.putIfAbsent(owner, answer(reply)) == null) {
                    environment.calls().close(reply.id());
                    if (answers.size() == all.size()) {
                        ended.run();
                    }
                }
            });
            ids.add(id);
            environment.network().send(owner, new PeerRequest.Read(id, ring.since(partition), deadlineNanos, key));
        }
        if (answers.size() == all.size()) {
            ended.run();
            return;
        }
        timer[0] = environment.timers().after(patience, () -> {
            ids.forEach(environment.calls()::close);
            ended.run();
        });
    }

    private static Answer answer(Message.Reply reply) {
        return switch (reply) {
            case PeerReply.ReadReply is -> new Answer.Holds(is.cell());
            case PeerReply.Refused refused ->
                new Answer.Nothing("it refused: " + refused.failure().message());
            default -> new Answer.Nothing("it answered with something else than a cell");
        };
    }
}
