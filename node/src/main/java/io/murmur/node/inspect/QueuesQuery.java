package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.Engine;
import io.murmur.engine.survey.LockStatus;
import io.murmur.engine.survey.QueueReport;
import io.murmur.engine.survey.QueueStatus;
import io.murmur.engine.survey.SurveyPace;
import io.murmur.model.PrintableText;
import io.murmur.model.ring.Ring;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Answers which queues are behind, and which locks are held by which clients. */
public final class QueuesQuery implements ClusterQuery<QueuesQuery.Answer> {

    private final Engine engine;

    /** Supplies {@link Answer#claimsByClient}. */
    private final Supplier<Map<String, List<Long>>> claimsByClient;

    public QueuesQuery(Engine engine, Supplier<Map<String, List<Long>>> claimsByClient) {
        this.engine = engine;
        this.claimsByClient = claimsByClient;
    }

    /**
     * One node's answer. Only the node that serves a client knows that client's address and the change journal that it
     * reads. The client's lock or consumer group may be reported by another node, so the answers are joined when they
     * are merged.
     *
     * @param claimsByClient the leases that clients have obtained through the node
     * @param journalEnds the position after the newest entry of each of the node's change journals
     */
    public record Answer(QueueReport report, Map<String, List<Long>> claimsByClient, Map<Long, Long> journalEnds) {}

    @Override
    public String name() {
        return "queues";
    }

    @Override
    public CompletableFuture<Answer> answerLocally() {
        Map<String, List<Long>> claims = claimsByClient.get();
        return engine.survey()
                .queues(SurveyPace.INTERACTIVE)
                .thenCombine(
                        engine.journalEnds(),
                        (shards, ends) -> new Answer(QueueReport.mostUrgent(shards, Map.of()), claims, ends));
    }

    @Override
    public ObjectNode merge(Map<String, Answer> answersByNode, KeyNames keys) {
        Map<Long, String> clients = new HashMap<>();
        Map<Long, Long> journalEnds = new HashMap<>();
        for (Answer answer : answersByNode.values()) {
            answer.claimsByClient().forEach((client, claims) -> claims.forEach(claim -> clients.put(claim, client)));
            journalEnds.putAll(answer.journalEnds());
        }
        QueueReport all = QueueReport.mostUrgent(
                answersByNode.values().stream().map(Answer::report).toList(), journalEnds);
        Ring ring = engine.ring();
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("ageMillis", all.ageMillis());
        json.put("coverage", ring == null ? 0 : (double) all.scannedPartitions().size() / ring.partitions());
        ArrayNode queues = json.putArray("queues");
        all.queues().forEach(queue -> writeQueue(queues.addObject(), queue, keys));
        ArrayNode locks = json.putArray("locks");
        all.locks().forEach(lock -> writeLock(locks.addObject(), lock, clients, keys));
        return json;
    }

    private static void writeQueue(ObjectNode line, QueueStatus queue, KeyNames keys) {
        line.put("kind", queue.kind().label());
        if (queue.kind() != QueueStatus.Kind.FEED) {
            keys.write(line, queue.cache(), queue.key());
        } else if (keys.mayRead(queue.cache())) {
            line.put("cache", queue.cache());
        } else {
            line.put("cache", queue.cache()).put("hidden", true);
        }
        if (queue.group() != null && !line.has("hidden")) {
            line.put("group", PrintableText.name(queue.group()));
        }
        putIfKnown(line, "length", queue.length());
        putIfKnown(line, "lag", queue.lag());
        putIfKnown(line, "pending", queue.pending());
        putIfKnown(line, "oldestAgeMillis", queue.oldestAgeMillis());
    }

    private static void writeLock(ObjectNode line, LockStatus lock, Map<Long, String> clients, KeyNames keys) {
        keys.write(line, lock.cache(), lock.key()).put("kind", lock.kind());
        ArrayNode holders = line.putArray("holders");
        if (!line.has("hidden")) {
            for (LockStatus.Holder holder : lock.holders()) {
                String client = holder.claim() == null ? null : clients.get(holder.claim());
                String text = client == null ? holder.description() : client + ", " + holder.description();
                holders.add(PrintableText.name(text.getBytes(StandardCharsets.UTF_8)));
            }
        }
        line.put("holderCount", lock.holderCount());
        putIfKnown(line, "waiters", lock.waiters());
        putIfKnown(line, "heldMillis", lock.heldMillis());
    }

    private static void putIfKnown(ObjectNode line, String name, @Nullable Number value) {
        if (value != null) {
            line.put(name, value.longValue());
        }
    }
}
