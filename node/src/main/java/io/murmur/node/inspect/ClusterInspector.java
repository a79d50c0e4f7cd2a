package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Suppliers;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.Units;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.InspectMessage;
import io.murmur.spi.Network;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a {@link ClusterQuery} to all nodes and merges their answers, and answers the queries of other nodes. Nodes that
 * are down or slow are reported as missing. Clients share the collected answers, and nodes share each local answer, so
 * the load does not grow with the number of open dashboards. Thread-safe.
 */
public final class ClusterInspector {

    /** How long to wait for the answer of a node that seems to be alive. */
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final Duration COLLECTED_LIFETIME = Duration.ofSeconds(1);
    private static final Duration LOCAL_LIFETIME = Duration.ofMillis(500);

    /**
     * Time after which the computation of a local answer is abandoned, so that a stuck computation is not shared
     * forever.
     */
    private static final Duration LOCAL_TIMEOUT = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterInspector.class);

    /** Created lazily, because initializing Jackson would slow down the node's start. */
    private static final Supplier<ObjectMapper> JSON =
            Suppliers.memoize(() -> new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));

    private final Environment environment;
    private final Map<String, Registration<?>> queries = new ConcurrentSkipListMap<>();
    private final Map<Long, CompletableFuture<InspectMessage>> pending = new ConcurrentHashMap<>();

    /** Starts at a random value, so that a late answer to this node's previous process matches no query. */
    private final AtomicLong ids = new AtomicLong(ThreadLocalRandom.current().nextLong());

    /**
     * The parts of a node that the inspector uses. All must be thread-safe.
     *
     * @param name the local node's name
     * @param ring supplies the current ring, or null if there is none yet
     * @param isAlive tests whether another node is connected and responsive
     * @param thread a single thread, which is not an event loop
     * @param timeout {@link #TIMEOUT}, except in tests
     */
    public record Environment(
            NodeId self,
            String name,
            Supplier<@Nullable Ring> ring,
            Function<NodeId, CompletableFuture<Boolean>> isAlive,
            Network network,
            Executor thread,
            Clock clock,
            Duration timeout) {}

    /**
     * The outcome of asking all nodes.
     *
     * @param missing the reason for each node that has not answered, by node name
     */
    private record Collected<R>(long atMillis, Map<String, R> answers, Map<String, String> missing) {}

    public ClusterInspector(Environment environment) {
        this.environment = environment;
    }

    /**
     * Adds a query. Every node must add the same queries before it opens its ports.
     *
     * @throws IllegalArgumentException if a query with this name exists
     */
    public <R> void register(ClusterQuery<R> query) {
        if (queries.putIfAbsent(query.name(), new Registration<>(query)) != null) {
            throw new IllegalArgumentException("query '" + query.name() + "' is already registered");
        }
    }

    /** Returns the registered queries, sorted by name. */
    public List<ClusterQuery<?>> queries() {
        return queries.values().stream()
                .<ClusterQuery<?>>map(registration -> registration.query)
                .toList();
    }

    /**
     * Asks all nodes, and returns their merged answers with the properties {@code at}, {@code nodes} and {@code
     * missing}. The future completes on the inspector's thread.
     *
     * @throws IllegalArgumentException if no query has this name
     */
    public CompletableFuture<ObjectNode> ask(String name, KeyNames keys) {
        Registration<?> registration = queries.get(name);
        if (registration == null) {
            throw new IllegalArgumentException("unknown query '" + name + "'");
        }
        return registration.ask(keys);
    }

    /** Handles a message of another node. Does not block. */
    public void receive(NodeId from, InspectMessage message) {
        if (message instanceof InspectMessage.Query query) {
            answer(query).thenAccept(reply -> environment.network().send(from, reply));
        } else {
            CompletableFuture<InspectMessage> reply = pending.get(message.id());
            if (reply != null) {
                reply.complete(message);
            }
        }
    }

    private CompletableFuture<InspectMessage> answer(InspectMessage.Query query) {
        Registration<?> registration = queries.get(query.name());
        if (registration == null) {
            return failed(query, "the node's release does not know this query");
        }
        return onThread(registration.local::get).handle((json, failure) -> {
            if (failure != null) {
                return new InspectMessage.Failed(query.id(), "the query failed; see the node's log");
            }
            return json.length > InspectMessage.MAX_ANSWER_BYTES
                    ? new InspectMessage.Failed(query.id(), "the answer is too large: " + Units.exactBytes(json.length))
                    : new InspectMessage.Answer(query.id(), json);
        });
    }

    /** Returns the future reply of each node, by node name. No future fails or outlasts the timeout. */
    private Map<String, CompletableFuture<InspectMessage>> sendToAll(String name) {
        Map<String, CompletableFuture<InspectMessage>> replies = new TreeMap<>();
        replies.put(environment.name(), call(name, this::answer));
        Ring ring = environment.ring().get();
        if (ring != null) {
            for (Member member : ring.participants()) {
                if (!member.id().equals(environment.self())) {
                    // While a node replaces a dead one, the ring has both, often with the same name.
                    String label = replies.containsKey(member.name())
                            ? member.name() + " (" + member.id().abbreviated() + ")"
                            : member.name();
                    replies.put(label, call(name, query -> send(member.id(), query)));
                }
            }
        }
        return replies;
    }

    private CompletableFuture<InspectMessage> call(
            String name, Function<InspectMessage.Query, CompletableFuture<InspectMessage>> sender) {
        InspectMessage.Query query = new InspectMessage.Query(ids.incrementAndGet(), name);
        long millis = environment.timeout().toMillis();
        return sender.apply(query)
                .completeOnTimeout(
                        new InspectMessage.Failed(query.id(), "no answer within " + Units.millis(millis)),
                        millis,
                        TimeUnit.MILLISECONDS);
    }

    private CompletableFuture<InspectMessage> send(NodeId node, InspectMessage.Query query) {
        CompletableFuture<InspectMessage> reply = new CompletableFuture<>();
        pending.put(query.id(), reply);
        reply.thenRun(() -> pending.remove(query.id()));
        environment.isAlive().apply(node).thenAccept(isAlive -> {
            if (isAlive) {
                environment.network().send(node, query);
            } else {
                reply.complete(new InspectMessage.Failed(query.id(), "the node is down or unreachable"));
            }
        });
        return reply;
    }

    private static CompletableFuture<InspectMessage> failed(InspectMessage.Query query, String reason) {
        return CompletableFuture.completedFuture(new InspectMessage.Failed(query.id(), reason));
    }

    private <T> CompletableFuture<T> onThread(Supplier<CompletableFuture<T>> task) {
        return CompletableFuture.completedFuture(task).thenComposeAsync(Supplier::get, environment.thread());
    }

    /** A query with its shared results. */
    private final class Registration<R> {

        private final ClusterQuery<R> query;
        private final SharedResult<byte[]> local;
        private final SharedResult<Collected<R>> collected;

        Registration(ClusterQuery<R> query) {
            this.query = query;
            this.local = new SharedResult<>(LOCAL_LIFETIME, environment.clock()::monotonicNanos, this::answerLocally);
            this.collected = new SharedResult<>(COLLECTED_LIFETIME, environment.clock()::monotonicNanos, this::collect);
        }

        CompletableFuture<ObjectNode> ask(KeyNames keys) {
            return onThread(collected::get).thenApplyAsync(all -> merge(all, keys), environment.thread());
        }

        private CompletableFuture<byte[]> answerLocally() {
            return onThread(query::answerLocally)
                    .thenApplyAsync(this::encode, environment.thread())
                    .orTimeout(LOCAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .whenComplete((json, failure) -> {
                        if (failure != null) {
                            LOG.warn("cannot answer the query '{}'", query.name(), failure);
                        }
                    });
        }

        private byte[] encode(R answer) {
            try {
                return JSON.get().writeValueAsBytes(answer);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private CompletableFuture<Collected<R>> collect() {
            Map<String, CompletableFuture<InspectMessage>> replies = sendToAll(query.name());
            return CompletableFuture.allOf(replies.values().toArray(CompletableFuture<?>[]::new))
                    .thenApplyAsync(ignored -> decode(replies), environment.thread());
        }

        private Collected<R> decode(Map<String, CompletableFuture<InspectMessage>> replies) {
            Map<String, R> answers = new TreeMap<>();
            Map<String, String> missing = new TreeMap<>();
            replies.forEach((node, reply) -> {
                if (reply.join() instanceof InspectMessage.Answer answer) {
                    try {
                        answers.put(node, JSON.get().readValue(answer.json(), query.answerType()));
                    } catch (IOException e) {
                        // The parser's message may quote a key, so only the log gets it.
                        LOG.warn("cannot read the answer of node {} to the query '{}'", node, query.name(), e);
                        missing.put(node, "the answer is malformed");
                    }
                } else if (reply.join() instanceof InspectMessage.Failed failed) {
                    missing.put(node, failed.reason());
                }
            });
            return new Collected<>(environment.clock().wallMillis(), Collections.unmodifiableMap(answers), missing);
        }

        private ObjectNode merge(Collected<R> all, KeyNames keys) {
            ObjectNode json = JSON.get().createObjectNode();
            json.put("at", Instant.ofEpochMilli(all.atMillis()).toString());
            all.answers().keySet().forEach(json.putArray("nodes")::add);
            ArrayNode missing = json.putArray("missing");
            all.missing()
                    .forEach((node, reason) ->
                            missing.addObject().put("node", node).put("reason", reason));
            return json.setAll(query.merge(all.answers(), keys));
        }
    }
}
