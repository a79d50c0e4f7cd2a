package io.murmur.redis.script;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.murmur.model.Key;
import io.murmur.redis.keyspace.StagedKeyspace;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Memory of the keys that scripts have used so far, of those that they were given. Many are given the name of a channel as a key, or one that they need in rare
 * cases; and a script that uses one key alone takes a third of the time. For any thread.
 */
final class UsedKeys {

    private static final int MOST_SCRIPTS = 1000;

    /** Of one script; by place, for the first 64 keys. The others count as used. */
    static final class OfScript {

        private static final int MOST = Long.SIZE;

        /** Before the script has run once, all may be. */
        private final AtomicLong places = new AtomicLong(-1);

        boolean isLikely(int place) {
            return place >= MOST || (places.get() & (1L << place)) != 0;
        }

        /** The script has run. What it has used once it may use again. */
        void add(String cache, List<byte[]> keys, StagedKeyspace staged) {
            long used = 0;
            for (int place = 0; place < Math.min(keys.size(), MOST); place++) {
                used |= staged.hasUsed(new Key(cache, keys.get(place))) ? 1L << place : 0;
            }
            long now = used;
            places.updateAndGet(before -> before == -1 ? now : before | now);
        }
    }

    private final LoadingCache<String, OfScript> known =
            CacheBuilder.newBuilder().maximumSize(MOST_SCRIPTS).build(CacheLoader.from(OfScript::new));

    OfScript of(LuaScript script) {
        return known.getUnchecked(script.function() == null ? script.sha1() : script.sha1() + script.function());
    }
}
