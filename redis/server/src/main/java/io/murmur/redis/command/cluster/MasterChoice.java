package io.murmur.redis.command.cluster;

import com.google.common.hash.Hashing;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.Transition;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.Place;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Choice of the master for a client that knows one node. All nodes choose the same without talking, since some clients ask all of them and
 * follow whoever answers: weighted rendezvous hashing (Thaler and Ravishankar, 1998) of the client's address over the living nodes. So
 * clients are spread by weight, and only those of a node that is gone move.
 *
 * <p>A node that is back takes its clients again one after another within {@link #RETURN_SECONDS}: it has nothing in memory yet, and clients
 * that ask each second would all come at once.
 */
final class MasterChoice {

    static final int RETURN_SECONDS = 60;

    private MasterChoice() {}

    /**
     * The master of a client, or null when nobody is there to serve it.
     *
     * @param name the client's for its master: where it is a zone's or a region's, nodes there come first
     * @param client its address, without the port
     */
    static @Nullable Place of(RedisTopology topology, String name, String client, long wallMillis) {
        List<Place> near = near(topology, name);
        long eldest = near.stream().mapToLong(Place::startedSeconds).min().orElse(0);
        return near.stream()
                .filter(place -> {
                    long age = wallMillis / 1000 - place.startedSeconds();
                    // Of nodes that started together none is back. Who is from the future has a clock that is wrong.
                    boolean isBack = place.startedSeconds() > eldest + RETURN_SECONDS && age >= 0;
                    return !isBack || age >= Long.remainderUnsigned(hash(client, place), RETURN_SECONDS);
                })
                .max(Comparator.comparingDouble((Place place) -> score(client, place))
                        .thenComparing(place -> place.member().id()))
                .orElse(null);
    }

    /** Those who may be chosen: of the zone or the region of that name, else of this node's region, else all. */
    private static List<Place> near(RedisTopology topology, String name) {
        List<Place> serving = serving(topology);
        Place self = topology.places().get(topology.self());
        List<Predicate<Member>> wishes = List.of(
                member -> member.zone().equals(name),
                member -> member.region().equals(name),
                member -> self != null && member.region().equals(self.member().region()));
        for (Predicate<Member> wish : wishes) {
            List<Place> found =
                    serving.stream().filter(place -> wish.test(place.member())).toList();
            if (!found.isEmpty()) {
                return found;
            }
        }
        return serving;
    }

    /** Those who are alive, and members now and after the change of the ring that is under way. */
    static List<Place> serving(RedisTopology topology) {
        Ring ring = topology.ring();
        if (ring == null) {
            return List.of();
        }
        Transition transition = ring.transition();
        return topology.places().values().stream()
                .filter(Place::serves)
                .filter(place -> isAmong(ring.members(), place.member().id())
                        && (transition == null
                                || isAmong(transition.members(), place.member().id())))
                .toList();
    }

    private static boolean isAmong(List<Member> members, NodeId node) {
        return members.stream().anyMatch(member -> member.id().equals(node));
    }

    /** The greatest wins; a node of twice the weight wins twice as often. */
    private static double score(String client, Place place) {
        double share = ((hash(client, place) >>> 11) + 0.5) * 0x1.0p-53;
        return -place.member().weight() / Math.log(share);
    }

    private static long hash(String client, Place place) {
        NodeId node = place.member().id();
        return Hashing.murmur3_128()
                .newHasher()
                .putLong(node.high())
                .putLong(node.low())
                .putString(client, StandardCharsets.UTF_8)
                .hash()
                .asLong();
    }
}
