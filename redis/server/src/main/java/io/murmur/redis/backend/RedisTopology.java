package io.murmur.redis.backend;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The cluster as this node sees it.
 *
 * @param self this node
 * @param ring null while there is none
 * @param places of all who take part in the ring, and of whom it is known that they are to
 */
public record RedisTopology(NodeId self, @Nullable Ring ring, Map<NodeId, Place> places) {

    /**
     * Where a node is.
     *
     * @param respPort its port for Redis clients, 0 when it has none or has not been heard of
     * @param isAlive whether this node believes so
     * @param isStopping whether it still answers, to send clients to other nodes
     * @param startedSeconds when its process started, in seconds since the Unix epoch, as it says itself; 0 when it has not been heard of
     */
    public record Place(Member member, int respPort, boolean isAlive, boolean isStopping, long startedSeconds) {

        /** One that does not stop. */
        public Place(Member member, int respPort, boolean isAlive, long startedSeconds) {
            this(member, respPort, isAlive, false, startedSeconds);
        }

        /** By the id alone: {@code SlotMasters} looks places up some ten thousand times for a map, in a node that may just have started. */
        @Override
        public int hashCode() {
            return member.id().hashCode();
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return this == other
                    || (other instanceof Place that
                            && member.id().equals(that.member.id())
                            && member.equals(that.member)
                            && respPort == that.respPort
                            && isAlive == that.isAlive
                            && isStopping == that.isStopping
                            && startedSeconds == that.startedSeconds);
        }

        /** Forty hexadecimal digits, as clients expect them. */
        public String id() {
            return RedisTopology.id(member.id());
        }

        public boolean serves() {
            return isAlive && respPort != 0;
        }
    }

    /**
     * The same, in which nobody is alive whom this node does not reach: a process that has been killed is unreachable long before it is convicted
     * by rumour, and until then clients would be led to it.
     *
     * @param isConnected whether there is a connection to a node that stops: it ends with its process
     */
    public RedisTopology reaching(Predicate<NodeId> isReached, Predicate<NodeId> isConnected) {
        Map<NodeId, Place> reached = new LinkedHashMap<>();
        places.forEach((node, place) -> reached.put(
                node,
                new Place(
                        place.member(),
                        place.respPort(),
                        place.isAlive() && isReached.test(node),
                        place.isStopping() && isConnected.test(node),
                        place.startedSeconds())));
        return new RedisTopology(self, ring, reached);
    }

    /** Whether at least half of the nodes are alive, this one among them: else it is rather this one that is cut off. */
    public boolean hasHalf() {
        return 2 * places.values().stream().filter(Place::isAlive).count() >= places.size();
    }

    /** Whether all nodes serve clients, or all but one; not as long as this one has heard of no other. */
    public boolean isNearlyWhole() {
        long serving = places.values().stream().filter(Place::serves).count();
        return serving > 1 && serving >= places.size() - 1;
    }

    /** The ring's; 0 while there is none. */
    public long epoch() {
        return ring == null ? 0 : ring.epoch();
    }

    /** Whoever knows. */
    @FunctionalInterface
    public interface Source {

        /** Completes on any loop. From any thread. */
        CompletableFuture<RedisTopology> look();
    }

    /** A node's id as clients expect it: a UUID has 32 digits, and those of Redis have 40. */
    public static String id(NodeId node) {
        return node.toString().replace("-", "") + "00000000";
    }
}
