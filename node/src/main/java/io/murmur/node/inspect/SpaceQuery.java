package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.Engine;
import io.murmur.engine.survey.SpaceReport;
import io.murmur.engine.survey.SpaceSummary;
import io.murmur.engine.survey.SpaceSummary.Prefix;
import io.murmur.engine.survey.SurveyPace;
import io.murmur.model.CacheSettings;
import io.murmur.model.PrintableText;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Reports what uses the space: the size of each cache, and the largest keys and prefixes. Counts each key once, not
 * once per replica.
 */
public final class SpaceQuery implements ClusterQuery<SpaceReport> {

    private static final int MAX_PREFIXES = 20;

    private final Engine engine;
    private final Caches caches;

    public SpaceQuery(Engine engine, Caches caches) {
        this.engine = engine;
        this.caches = caches;
    }

    @Override
    public String name() {
        return "space";
    }

    @Override
    public CompletableFuture<SpaceReport> answerLocally() {
        return engine.survey().space(SurveyPace.INTERACTIVE);
    }

    @Override
    public ObjectNode merge(Map<String, SpaceReport> answersByNode, KeyNames keys) {
        SpaceReport.Part total = SpaceReport.total(answersByNode.values());
        SpaceSummary summary = total.summary();
        Ring ring = engine.ring();
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("ageMillis", total.ageMillis());
        json.put("coverage", ring == null ? 0 : (double) summary.scannedPartitions() / ring.partitions());
        ArrayNode lines = json.putArray("caches");
        if (ring != null) {
            caches.all().stream()
                    .sorted(Comparator.comparingLong(
                            cache -> -summary.of(cache.name()).bytes()))
                    .forEach(cache -> writeCache(lines.addObject(), cache, summary, ring));
        }
        writeLargest(json.putArray("largest"), summary, keys);
        writePrefixes(json.putArray("prefixes"), summary, keys);
        return json;
    }

    private static void writeCache(ObjectNode line, CacheSettings cache, SpaceSummary summary, Ring ring) {
        SpaceSummary.CacheSpace space = summary.of(cache.name());
        line.put("cache", cache.name())
                .put("keys", space.keys())
                .put("bytes", space.bytes())
                .put("coverage", (double) (summary.scannedPartitions() - space.missedPartitions()) / ring.partitions());
        long limit = cache.sizeLimit().maxBytes();
        if (limit != Long.MAX_VALUE) {
            // The limit applies to each node, and counts every replica.
            int copies = ring.owners(0, ring.replication(cache).current()).size();
            line.put("maxBytes", limit);
            line.put("clusterMaxBytes", (long) ((double) limit * ring.members().size() / copies));
        }
    }

    private void writeLargest(ArrayNode lines, SpaceSummary summary, KeyNames keys) {
        for (SpaceSummary.LargeKey large : summary.largest()) {
            if (caches.get(large.cache()) != null) {
                ObjectNode line = keys.write(lines.addObject(), large.cache(), large.key())
                        .put("type", large.type())
                        .put("bytes", large.bytes());
                if (large.elements() != null) {
                    line.put("elements", large.elements());
                }
            }
        }
    }

    private void writePrefixes(ArrayNode lines, SpaceSummary summary, KeyNames keys) {
        List<Prefix> shared = summary.prefixes().stream()
                .filter(prefix -> caches.get(prefix.cache()) != null)
                .filter(prefix -> prefix.keys() > 1
                        || summary.prefixes().stream().noneMatch(shorter -> isExtension(prefix, shorter)))
                .toList();
        shared.stream()
                .filter(prefix -> shared.stream()
                        .noneMatch(longer -> isExtension(longer, prefix) && longer.keys() == prefix.keys()))
                .limit(MAX_PREFIXES)
                .forEach(prefix -> {
                    ObjectNode line = lines.addObject().put("cache", prefix.cache());
                    byte[] bytes = prefix.text().getBytes(StandardCharsets.ISO_8859_1);
                    if (keys.mayReadPrefix(prefix.cache(), bytes)) {
                        line.put("prefix", PrintableText.name(bytes));
                    } else {
                        line.put("hidden", true);
                    }
                    line.put("keys", prefix.keys()).put("bytes", prefix.bytes());
                });
    }

    private static boolean isExtension(Prefix longer, Prefix shorter) {
        return longer.cache().equals(shorter.cache())
                && longer.text().length() > shorter.text().length()
                && longer.text().startsWith(shorter.text());
    }
}
