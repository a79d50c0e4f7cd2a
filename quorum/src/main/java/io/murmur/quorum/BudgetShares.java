package io.murmur.quorum;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Shares of a node's budgets that its shards have. Each is sure of the part that it has of the partitions. Hash tags may crowd a cache into one shard, so what some
 * shards are far from using, the others may use. One for all shards of a node; from any thread.
 */
public final class BudgetShares {

    /** In place of a cache's name, for the budget of all caches together. */
    static final String OF_NODE = "";

    /** A shard that uses so much of its part keeps all of it. One that evicts uses more. */
    private static final double BUSY = 0.9;

    /** By the names of the budgets, and by shard. */
    private final Map<String, Map<Integer, Claim>> claims = new ConcurrentHashMap<>();

    /** What a shard keeps for itself, as a share of the whole budget. */
    private record Claim(double kept, boolean isBusy) {}

    /**
     * Tells how much of a budget a shard uses, and returns how much it may use. All are shares of the whole budget. A shard that has not told yet counts as empty.
     *
     * @param part that this shard is sure of
     */
    double claim(String budget, int shard, double part, double used) {
        Map<Integer, Claim> all = claims.computeIfAbsent(budget, ignored -> new ConcurrentHashMap<>());
        all.put(shard, new Claim(Math.min(part, used / BUSY), part > 0 && used >= BUSY * part));
        double spare = 1 - part;
        int takers = 1;
        for (Map.Entry<Integer, Claim> other : all.entrySet()) {
            if (other.getKey() != shard) {
                spare -= other.getValue().kept;
                takers += other.getValue().isBusy ? 1 : 0;
            }
        }
        // A shard without partitions holds nothing, of which any share will do.
        return part == 0 ? 1 : part + Math.max(0, spare) / takers;
    }

    /** Forgets the budgets of all other caches. */
    void retain(Set<String> caches) {
        claims.keySet().removeIf(budget -> !budget.equals(OF_NODE) && !caches.contains(budget));
    }
}
