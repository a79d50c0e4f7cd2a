package io.murmur.protocol.wire;

import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.Durability;
import io.murmur.model.KeyEvent;
import io.murmur.model.Level;
import io.murmur.model.ring.CacheSteps;
import io.murmur.model.ring.Ring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Codec of the caches that a ring has, or that a client is told of. */
final class CacheSettingsCodec {

    /** The code of each is its place here: append, never reorder. */
    private static final List<Durability> DURABILITIES = List.of(Durability.FSYNC, Durability.INTERVAL);

    private static final List<CacheBudget.Eviction> EVICTIONS = List.of(
            CacheBudget.Eviction.NONE, CacheBudget.Eviction.LRU, CacheBudget.Eviction.LFU, CacheBudget.Eviction.TTL);

    /** Flag in the eviction byte: the letters of the keyspace events follow. */
    private static final int WITH_EVENTS = 0x40;

    /** Of events. */
    private static final int MAX_LETTERS = 32;

    private CacheSettingsCodec() {}

    static void writeAll(WireWriter out, Ring ring) {
        out.writeCount(ring.caches().size(), CacheSteps.MAX_CACHES);
        for (CacheSettings cache : ring.caches().values()) {
            write(out, cache);
            FieldCodec.writeBoolean(out, ring.isClosed(cache.name()));
        }
    }

    /** Returns the ring with the caches that are read. */
    static Ring readAll(WireReader in, Ring ring) {
        int count = in.readCount(CacheSteps.MAX_CACHES);
        if (count == 0) {
            return ring;
        }
        List<CacheSettings> caches = new ArrayList<>();
        List<String> closed = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            CacheSettings cache = read(in);
            caches.add(cache);
            if (in.readBoolean()) {
                closed.add(cache.name());
            }
        }
        return ring.with(caches, closed);
    }

    static void write(WireWriter out, CacheSettings cache) {
        CellCodec.writeCache(out, cache.name());
        out.writeCount(cache.replicas(), Ring.MAX_REPLICAS);
        FieldCodec.writeLevel(out, cache.readLevel());
        FieldCodec.writeLevel(out, cache.writeLevel());
        out.writeByte(DURABILITIES.indexOf(cache.durability()));
        Duration timeToLive = cache.timeToLive();
        out.writeVarint(timeToLive == null ? 0 : timeToLive.toMillis());
        out.writeVarint(cache.budget().maxBytes());
        out.writeVarint(cache.budget().maxEntries());
        int eviction = EVICTIONS.indexOf(cache.budget().eviction());
        if (cache.events().isEmpty()) {
            out.writeByte(eviction);
        } else {
            out.writeByte(eviction | WITH_EVENTS);
            out.writeText(KeyEvent.letters(cache.events()), MAX_LETTERS);
        }
    }

    static CacheSettings read(WireReader in) {
        try {
            String name = CellCodec.readCache(in);
            int replicas = in.readCount(Ring.MAX_REPLICAS);
            Level readLevel = level(in);
            Level writeLevel = level(in);
            Durability durability = one(DURABILITIES, in.readByte());
            long liveMillis = in.readVarint();
            long maxBytes = in.readVarint();
            long maxEntries = in.readVarint();
            int eviction = in.readByte();
            CacheBudget budget = new CacheBudget(maxBytes, maxEntries, one(EVICTIONS, eviction & ~WITH_EVENTS));
            Duration timeToLive = liveMillis == 0 ? null : Duration.ofMillis(liveMillis);
            Set<KeyEvent> events = (eviction & WITH_EVENTS) == 0 ? Set.of() : KeyEvent.parse(in.readText(MAX_LETTERS));
            return new CacheSettings(name, replicas, readLevel, writeLevel, durability, timeToLive, budget, events);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("not a cache: " + e.getMessage());
        }
    }

    private static Level level(WireReader in) {
        Level level = FieldCodec.readLevel(in);
        if (level == null) {
            throw new MalformedException("a cache without a level");
        }
        return level;
    }

    private static <T> T one(List<T> all, int code) {
        if (code < 0 || code >= all.size()) {
            throw new MalformedException("unknown setting of a cache: " + code);
        }
        return all.get(code);
    }
}
