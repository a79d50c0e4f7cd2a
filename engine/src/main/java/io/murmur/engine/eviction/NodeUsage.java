package io.murmur.engine.eviction;

import io.murmur.engine.size.CacheSize;
import java.util.Collection;

/**
 * Divides the node-wide size limit among the caches. Unevictable values count first. The rest is shared max-min fairly,
 * so only the largest caches evict.
 *
 * @param used the used fraction of the limit
 * @param isFull whether unevictable values fill the limit
 * @param maxEvictableBytes the size to which the evictable values of any one cache are limited, at least 1
 */
record NodeUsage(double used, boolean isFull, double maxEvictableBytes) {

    static NodeUsage of(Collection<CacheSize> caches, long maxBytes) {
        double used = caches.stream().mapToDouble(size -> size.total().bytes()).sum() / maxBytes;
        double rest = maxBytes
                - caches.stream()
                        .mapToDouble(size -> size.unevictable().bytes())
                        .sum();
        boolean isFull = rest <= 0;
        double[] evictable =
                caches.stream().mapToDouble(CacheSize::evictableBytes).sorted().toArray();
        int sharing = evictable.length;
        for (int index = 0; sharing > 1 && evictable[index] <= rest / sharing; index++) {
            rest -= evictable[index];
            sharing--;
        }
        return new NodeUsage(used, isFull, Math.max(1, rest / sharing));
    }
}
