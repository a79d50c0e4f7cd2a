package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.EngineShard;
import io.murmur.model.Clock;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.model.sketch.TopKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Finds the cluster's hot and contended keys. Each access and conflict is in exactly one shard's {@link HotKeySketch},
 * so the rates of all shards and nodes add up. Thread-safe.
 */
public final class HotKeysQuery implements ClusterQuery<HotKeysQuery.Answer> {

    /** Maximum length of each list in a response. */
    private static final int MAX_SHOWN_KEYS = 50;

    /**
     * Maximum length of each list in a node's answer. A node sends more keys than are shown, because a key's accesses
     * may be spread over the nodes.
     */
    private static final int MAX_SENT_KEYS = 200;

    /** Maximum total size of the keys in each list. */
    private static final int MAX_LIST_BYTES = 1 << 20;

    /** Rates are averaged over at least this time, which matters only for a node that has just started. */
    private static final double MIN_WINDOW_SECONDS = 1;

    private final List<EngineShard> shards;
    private final Clock clock;

    public HotKeysQuery(List<EngineShard> shards, Clock clock) {
        this.shards = shards;
        this.clock = clock;
    }

    /**
     * The estimated accesses or conflicts of one key.
     *
     * @param count their number within the window
     * @param writesPerSecond the part of {@code perSecond} that are writes; 0 for conflicts
     */
    public record KeyRate(String cache, byte[] key, long count, double perSecond, double writesPerSecond) {

        KeyRate plus(KeyRate other) {
            return new KeyRate(
                    cache,
                    key,
                    count + other.count,
                    perSecond + other.perSecond,
                    writesPerSecond + other.writesPerSecond);
        }
    }

    /** The estimates of one or more shards. */
    public record Answer(double windowSeconds, double accessesPerSecond, List<KeyRate> hot, List<KeyRate> contended) {

        static Answer of(HotKeySketch.Snapshot snapshot) {
            double seconds = Math.max(MIN_WINDOW_SECONDS, snapshot.nanos() / 1e9);
            return new Answer(
                    seconds,
                    snapshot.accesses() / seconds,
                    rates(snapshot.hot(), seconds),
                    rates(snapshot.contended(), seconds));
        }

        static Answer sum(Collection<Answer> parts, int maxKeys) {
            return new Answer(
                    parts.stream().mapToDouble(Answer::windowSeconds).max().orElse(0),
                    parts.stream().mapToDouble(Answer::accessesPerSecond).sum(),
                    highest(parts.stream().flatMap(part -> part.hot.stream()), maxKeys),
                    highest(parts.stream().flatMap(part -> part.contended.stream()), maxKeys));
        }
    }

    @Override
    public String name() {
        return "hot-keys";
    }

    @Override
    public CompletableFuture<Answer> answerLocally() {
        return EngineShard.queryAll(
                        shards, shard -> Answer.of(shard.quorum().hotKeys().snapshot(clock.monotonicNanos())))
                .thenApply(parts -> Answer.sum(parts, MAX_SENT_KEYS));
    }

    private static List<KeyRate> rates(List<TopKeys.Sum> sums, double seconds) {
        return sums.stream()
                .map(it -> new KeyRate(it.cache(), it.key(), it.sum(), it.sum() / seconds, it.writes() / seconds))
                .toList();
    }

    /** Adds up the rates of each key, and returns the highest in descending order. */
    private static List<KeyRate> highest(Stream<KeyRate> rates, int maxKeys) {
        Map<Map.Entry<String, ByteBuffer>, KeyRate> byKey = new LinkedHashMap<>();
        rates.forEach(rate -> byKey.merge(Map.entry(rate.cache, ByteBuffer.wrap(rate.key)), rate, KeyRate::plus));
        List<KeyRate> sorted = new ArrayList<>(byKey.values());
        sorted.sort(Comparator.comparingDouble(KeyRate::perSecond).reversed());
        List<KeyRate> highest = new ArrayList<>();
        int bytes = 0;
        for (KeyRate rate : sorted) {
            if (highest.size() < maxKeys && bytes + rate.key.length <= MAX_LIST_BYTES) {
                highest.add(rate);
                bytes += rate.key.length;
            }
        }
        return highest;
    }

    @Override
    public ObjectNode merge(Map<String, Answer> answersByNode, KeyNames keys) {
        Answer all = Answer.sum(answersByNode.values(), MAX_SHOWN_KEYS);
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("windowSeconds", Math.round(all.windowSeconds))
                .put("requestsPerSecond", rounded(all.accessesPerSecond));
        ArrayNode hot = json.putArray("keys");
        for (KeyRate rate : all.hot) {
            keys.write(hot.addObject(), rate.cache, rate.key)
                    .put("requests", rate.count)
                    .put("requestsPerSecond", rounded(rate.perSecond))
                    .put("readsPerSecond", rounded(rate.perSecond - rate.writesPerSecond))
                    .put("writesPerSecond", rounded(rate.writesPerSecond))
                    .put("share", rounded(rate.perSecond / all.accessesPerSecond));
        }
        ArrayNode contended = json.putArray("contended");
        for (KeyRate rate : all.contended) {
            keys.write(contended.addObject(), rate.cache, rate.key)
                    .put("conflicts", rate.count)
                    .put("conflictsPerSecond", rounded(rate.perSecond));
        }
        return json;
    }

    private static double rounded(double value) {
        return Math.round(value * 10_000) / 10_000.0;
    }
}
