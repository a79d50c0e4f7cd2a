package io.murmur.node.http.endpoints;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Key;
import io.murmur.model.PrintableText;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.inspect.ClusterQuery;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.Trace;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.SlowRequest;
import io.murmur.redis.monitor.SlowSummary;
import io.murmur.redis.monitor.SlowSummary.Total;
import io.murmur.spi.timing.RequestTimes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /requests/slow}: the latest and the slowest entries of all nodes' {@linkplain SlowLog slow logs}, and
 * their totals by command. A command's arguments never leave its node, except for the first key.
 */
public final class SlowRequestsQuery implements ClusterQuery<SlowRequestsQuery.Answer> {

    /** Maximum number of entries in a node's answer, and in the response. */
    private static final int MAX_ENTRIES = 128;

    /** Each list of an answer ends after entries of this estimated size, which only very long traces reach. */
    private static final long MAX_ANSWER_BYTES = 2 << 20;

    private final SlowLog log;

    /** Supplies the names of the nodes, or null if there is no ring yet. */
    private final Supplier<@Nullable Ring> ring;

    public SlowRequestsQuery(SlowLog log, Supplier<@Nullable Ring> ring) {
        this.log = log;
        this.ring = ring;
    }

    /**
     * One node's slow log.
     *
     * @param thresholdMicros negative if the log is disabled
     * @param sinceStart the number of slow requests since the node started
     */
    public record Answer(
            long thresholdMicros,
            long sinceStart,
            List<Line> latestFirst,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<Line> slowestFirst,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<Total> commands) {}

    /**
     * One slow request.
     *
     * @param fields the properties that every client may see
     * @param trace the trace of the slowest operation without its key, or null
     */
    public record Line(
            long unixMillis,
            ObjectNode fields,
            @Nullable Subject subject,
            @Nullable JsonNode trace,
            @Nullable Subject traced) {}

    /** The cache of a request or a trace, and its key unless it has none that can be shown. */
    public record Subject(String cache, byte @Nullable [] key) {

        static Subject of(Key key) {
            return new Subject(
                    key.cache(), key.isEntry() && key.bytes().length <= SlowRequest.MAX_KEY_BYTES ? key.bytes() : null);
        }

        /** Writes what the client may see, and returns whether that is everything. */
        boolean write(ObjectNode json, KeyNames keys) {
            if (key == null) {
                json.put("cache", cache);
                return keys.mayRead(cache);
            }
            return keys.write(json, cache, key).has("key");
        }
    }

    @Override
    public String name() {
        return "slow";
    }

    @Override
    public String path() {
        return "/requests/slow";
    }

    @Override
    public CompletableFuture<Answer> answerLocally() {
        long now = System.currentTimeMillis();
        return CompletableFuture.completedFuture(new Answer(
                log.thresholdMicros(),
                log.total(),
                linesOf(log.latest(MAX_ENTRIES)),
                linesOf(log.summary().slowest(now)),
                log.summary().totals(now)));
    }

    private List<Line> linesOf(List<SlowLog.Entry> entries) {
        List<Line> lines = new ArrayList<>();
        long bytes = 0;
        for (SlowLog.Entry entry : entries) {
            bytes += entry.bytes();
            if (bytes <= MAX_ANSWER_BYTES) {
                lines.add(lineOf(entry));
            }
        }
        return lines;
    }

    private Line lineOf(SlowLog.Entry entry) {
        SlowRequest request = entry.request();
        ObjectNode fields = ApiJson.object()
                .put("id", entry.id())
                .put("protocol", RepairJson.label(request.protocol()))
                .put("command", request.command());
        String user = request.client().user();
        fields.putObject("client")
                .put("address", request.client().address())
                .put("user", user == null ? null : PrintableText.line(user))
                .put("name", PrintableText.name(request.client().name().getBytes(UTF_8)));
        writeTimes(fields, entry.times());
        Subject subject = request.cache() == null ? null : new Subject(request.cache(), request.key());
        Trace trace = entry.times().trace();
        if (trace == null) {
            return new Line(entry.unixMillis(), fields, subject, null, null);
        }
        ObjectNode steps = ApiJson.object();
        TraceJson.writeWithoutKey(steps, trace, ring.get());
        return new Line(entry.unixMillis(), fields, subject, steps, Subject.of(trace.key()));
    }

    /** Writes the parts of a duration, so that they add up to it after rounding. */
    private static void writeTimes(ObjectNode json, RequestTimes times) {
        long total = NANOSECONDS.toMicros(times.nanos());
        long queue = NANOSECONDS.toMicros(times.queueNanos());
        long conflict = NANOSECONDS.toMicros(times.conflictNanos());
        long disk = NANOSECONDS.toMicros(times.diskNanos());
        long replica = NANOSECONDS.toMicros(times.replicaNanos());
        json.put("micros", total)
                .put("queueMicros", queue)
                .put("conflictMicros", conflict)
                .put("diskMicros", disk)
                .put("replicaMicros", replica)
                .put("otherMicros", total - queue - conflict - disk - replica);
    }

    @Override
    public ObjectNode merge(Map<String, Answer> answersByNode, KeyNames keys) {
        ObjectNode json = ApiJson.object();
        answersByNode.values().stream()
                .mapToLong(Answer::thresholdMicros)
                .filter(micros -> micros >= 0)
                .min()
                .ifPresent(micros -> json.put("thresholdMillis", micros / 1000.0));
        json.put(
                "sinceStart",
                answersByNode.values().stream().mapToLong(Answer::sinceStart).sum());
        ArrayNode latest = json.putArray("latestFirst");
        descending(answersByNode, Answer::latestFirst, Line::unixMillis)
                .limit(MAX_ENTRIES)
                .forEachOrdered(line -> write(latest.addObject(), line.getKey(), line.getValue(), keys));
        ArrayNode slowest = json.putArray("slowestFirst");
        descending(
                        answersByNode,
                        Answer::slowestFirst,
                        line -> line.fields().path("micros").asLong())
                .limit(SlowSummary.MAX_SLOWEST)
                .forEachOrdered(line -> write(slowest.addObject(), line.getKey(), line.getValue(), keys));
        List<Total> totals = Total.sum(answersByNode.values().stream().flatMap(answer -> answer.commands().stream()));
        return json.set("commands", ApiJson.tree(totals));
    }

    /** Returns the lines of one list of all answers, each with the name of its node. */
    private static Stream<Map.Entry<String, Line>> descending(
            Map<String, Answer> answersByNode, Function<Answer, List<Line>> list, ToLongFunction<Line> order) {
        return answersByNode.entrySet().stream()
                .flatMap(node -> list.apply(node.getValue()).stream().map(line -> Map.entry(node.getKey(), line)))
                .sorted(Comparator.comparingLong(line -> -order.applyAsLong(line.getValue())));
    }

    private static void write(ObjectNode json, String node, Line line, KeyNames keys) {
        json.put("node", node);
        json.put("at", Instant.ofEpochMilli(line.unixMillis()).toString()).setAll(line.fields());
        if (line.subject() != null) {
            line.subject().write(json, keys);
        }
        if (line.traced() != null && line.trace() instanceof ObjectNode shared) {
            ObjectNode trace = shared.deepCopy();
            if (!line.traced().write(trace, keys)) {
                TraceJson.removeFailureMessages(trace);
            }
            json.set("trace", trace);
        }
    }
}
