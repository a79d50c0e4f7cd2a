package io.murmur.protocol.wire;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.KeyEvent;
import io.murmur.model.ring.CacheSteps;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.schema.Wire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Encodes and decodes cache definitions, in rings and in replies to clients. */
final class CacheSettingsCodec {

    /** The list index is the wire code, so only append entries. */
    private static final List<Durability> DURABILITIES = List.of(Durability.FSYNC, Durability.INTERVAL);

    private static final List<CacheSizeLimit.Eviction> EVICTIONS = List.of(
            CacheSizeLimit.Eviction.NONE,
            CacheSizeLimit.Eviction.LRU,
            CacheSizeLimit.Eviction.LFU,
            CacheSizeLimit.Eviction.TTL,
            CacheSizeLimit.Eviction.WRITTEN,
            CacheSizeLimit.Eviction.RANDOM,
            CacheSizeLimit.Eviction.VOLATILE_LFU,
            CacheSizeLimit.Eviction.VOLATILE_LRU,
            CacheSizeLimit.Eviction.VOLATILE_RANDOM,
            CacheSizeLimit.Eviction.ALLKEYS_LFU);

    /** Flag in the eviction byte: the letters of the keyspace events follow. */
    private static final int WITH_EVENTS = 0x40;

    /** Flag in the eviction byte: compression is disabled.  */
    private static final int UNCOMPRESSED = 0x20;

    /** Maximum length of a {@code notify-keyspace-events} string. */
    private static final int MAX_LETTERS = 32;

    private CacheSettingsCodec() {}

    static void writeAll(WireWriter out, Ring ring) {
        out.writeCount(ring.caches().size(), CacheSteps.MAX_CACHES);
        for (CacheSettings cache : ring.caches().values()) {
            write(out, cache);
            FieldCodec.writeBoolean(out, ring.isClosed(cache.name()));
        }
    }

    /** Reads cache definitions and returns a copy of the ring that contains them. */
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
        return ring.withCaches(caches, closed);
    }

    static void write(WireWriter out, CacheSettings cache) {
        CellCodec.writeCache(out, cache.name());
        out.writeCount(cache.replicas(), Ring.MAX_REPLICAS);
        FieldCodec.writeLevel(out, cache.readLevel());
        FieldCodec.writeLevel(out, cache.writeLevel());
        out.writeByte(DURABILITIES.indexOf(cache.durability()));
        Duration timeToLive = cache.timeToLive();
        out.writeVarint(timeToLive == null ? 0 : timeToLive.toMillis());
        out.writeVarint(cache.sizeLimit().maxBytes());
        out.writeVarint(cache.sizeLimit().maxEntries());
        int eviction = EVICTIONS.indexOf(cache.sizeLimit().eviction()) | (cache.isCompressed() ? 0 : UNCOMPRESSED);
        if (cache.events().isEmpty()) {
            out.writeByte(eviction);
        } else {
            out.writeByte(eviction | WITH_EVENTS);
            out.writeText(KeyEvent.letters(cache.events()), MAX_LETTERS);
        }
    }

    @Wire.Reader
    static CacheSettings read(WireReader in) {
        try {
            String name = CellCodec.readCache(in);
            int replicas = in.readCount(Ring.MAX_REPLICAS);
            Consistency readLevel = FieldCodec.readLevel(in);
            Consistency writeLevel = FieldCodec.readLevel(in);
            Durability durability = byCode(DURABILITIES, in.readByte());
            long ttlMillis = in.readVarint();
            long maxBytes = in.readVarint();
            long maxEntries = in.readVarint();
            int eviction = in.readByte();
            CacheSizeLimit sizeLimit = new CacheSizeLimit(
                    maxBytes, maxEntries, byCode(EVICTIONS, eviction & ~(WITH_EVENTS | UNCOMPRESSED)));
            Duration timeToLive = ttlMillis == 0 ? null : Duration.ofMillis(ttlMillis);
            Set<KeyEvent> events = (eviction & WITH_EVENTS) == 0 ? Set.of() : KeyEvent.parse(in.readText(MAX_LETTERS));
            boolean isCompressed = (eviction & UNCOMPRESSED) == 0;
            return new CacheSettings(
                    name, replicas, readLevel, writeLevel, durability, timeToLive, sizeLimit, events, isCompressed);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("invalid cache definition: " + e.getMessage());
        }
    }

    private static <T> T byCode(List<T> all, int code) {
        if (code < 0 || code >= all.size()) {
            throw new MalformedException("unknown cache setting code: " + code);
        }
        return all.get(code);
    }
}
