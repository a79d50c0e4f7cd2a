package io.murmur.redis.command.cluster;

import io.murmur.redis.backend.RedisTopology.Place;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Choice of which owner of each partition clients are told to go to. Any would do; neighbours have the same as often as the ring allows, so that the
 * slots of a node are few long ranges, and each node has its share: what it would have if all owners of a partition shared it.
 */
final class SlotMasters {

    /** Towards equal shares; what a second leaves is a partition or two. */
    private static final int BALANCING_PASSES = 2;

    /** Two nodes are unequal by more than whole partitions make them: then a range is divided. */
    private static final double WORTH_A_RANGE = 2.01;

    private final List<List<Place>> owners;
    private final @Nullable Place[] masters;

    /** How many partitions each node is still to have; below 0 when it has too many. */
    private final Map<Place, Double> missing = new HashMap<>();

    private SlotMasters(List<List<Place>> owners) {
        this.owners = owners;
        this.masters = new Place[owners.size()];
        for (List<Place> each : owners) {
            for (Place owner : each) {
                missing.merge(owner, 1.0 / each.size(), Double::sum);
            }
        }
    }

    /**
     * The master of each partition, null where it has no owner.
     *
     * @param owners of each partition those who may be its master
     */
    static List<@Nullable Place> choose(List<List<Place>> owners) {
        SlotMasters choice = new SlotMasters(owners);
        choice.sweep();
        for (int pass = 0; pass < BALANCING_PASSES; pass++) {
            choice.balance();
        }
        List<@Nullable Place> masters = new ArrayList<>();
        for (Place master : choice.masters) {
            masters.add(master);
        }
        return masters;
    }

    private double missing(Place node) {
        return missing.getOrDefault(node, 0.0);
    }

    private void give(int partition, Place master) {
        Place former = masters[partition];
        if (former != null) {
            missing.merge(former, 1.0, Double::sum);
        }
        missing.merge(master, -1.0, Double::sum);
        masters[partition] = master;
    }

    /** Goes on with a master as long as it owns what comes, and has not got its share; then with the one that gets farthest. */
    private void sweep() {
        Place current = null;
        for (int partition = 0; partition < masters.length; partition++) {
            if (current == null || !owners.get(partition).contains(current) || missing(current) <= 0) {
                current = farthest(partition);
            }
            if (current != null) {
                give(partition, current);
            }
        }
    }

    private @Nullable Place farthest(int partition) {
        Place best = null;
        double farthest = 0;
        for (Place owner : owners.get(partition)) {
            // Who has its share already comes last, the fullest last of all.
            double reach = missing(owner) <= 0 ? missing(owner) - masters.length : reach(partition, owner);
            if (best == null || reach > farthest) {
                best = owner;
                farthest = reach;
            }
        }
        return best;
    }

    /** How many partitions from this one on it could have. */
    private int reach(int partition, Place owner) {
        int reach = 0;
        while (partition + reach < masters.length
                && reach < missing(owner)
                && owners.get(partition + reach).contains(owner)) {
            reach++;
        }
        return reach;
    }

    /** Takes partitions from those who have too many: the last ones found only full owners. */
    private void balance() {
        for (int partition = 0; partition < masters.length; partition++) {
            for (Place owner : owners.get(partition)) {
                Place master = masters[partition];
                if (master != null && missing(owner) - missing(master) > WORTH_A_RANGE) {
                    give(partition, owner);
                }
            }
        }
    }
}
