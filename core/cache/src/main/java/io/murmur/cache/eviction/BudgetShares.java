package io.murmur.cache.eviction;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Shares of a node's budgets that its shards have. Each has the part that it has of the partitions. Hash tags may crowd a cache into one shard, so what some
 * shards are far from using, the others may use. One for all shards of a node; from any thread.
 */
public final class BudgetShares {

    /** In place of a cache's name, for the budget of all caches together. */
    static final String OF_NODE = "";

    /** A shard that uses so much of its part keeps all of it. One that evicts uses more. */
    private static final double BUSY = 0.9;

    /** Share of a shard to which the others leave nothing: its use is divided by it. */
    private static final double LEAST = 1e-12;

    /** By the names of the budgets, and by shard. */
    private final Map<String, Map<Integer, Claim>> claims = new ConcurrentHashMap<>();

    /**
     * Use of a budget by one shard, in shares of the whole budget.
     *
     * @param part that the shard has of the partitions
     * @param fixed of what it uses, what may not be evicted: that cannot be given back
     */
    record Claim(double part, double used, double fixed) {

        private double kept() {
            return Math.max(fixed, Math.min(part, used / BUSY));
        }

        /** Whether it takes what others leave, and evicts when they need it. */
        private boolean isTaker() {
            return part > 0 && used >= BUSY * part && fixed <= part;
        }
    }

    /** Tells how much of a budget a shard uses, and returns which share of it the shard may use. A shard that has not told yet counts as empty. */
    double claim(String budget, int shard, Claim claim) {
        Map<Integer, Claim> all = claims.computeIfAbsent(budget, ignored -> new ConcurrentHashMap<>());
        all.put(shard, claim);
        double spare = 1 - claim.part;
        int takers = 1;
        for (Map.Entry<Integer, Claim> other : all.entrySet()) {
            if (other.getKey() != shard) {
                spare -= other.getValue().kept();
                takers += other.getValue().isTaker() ? 1 : 0;
            }
        }
        // A shard without partitions holds nothing, of which any share will do.
        return claim.part == 0 ? 1 : Math.max(LEAST, claim.part + spare / takers);
    }

    /** Returns the share of a budget that all shards together have told that they use. */
    double used(String budget) {
        return claims.getOrDefault(budget, Map.of()).values().stream()
                .mapToDouble(Claim::used)
                .sum();
    }

    /** Forgets the budgets of all other caches. */
    void retain(Set<String> caches) {
        claims.keySet().removeIf(budget -> !budget.equals(OF_NODE) && !caches.contains(budget));
    }
}
