package io.murmur.scenarios.redis;

import io.murmur.model.Slots;
import io.murmur.simulation.Violation;
import io.murmur.simulation.listappend.ListAppendCheck;
import io.murmur.simulation.listappend.ListOperation;
import io.murmur.simulation.listappend.ListOperation.Append;
import io.murmur.simulation.listappend.ListOperation.Delete;
import io.murmur.simulation.listappend.ListOperation.Read;
import io.murmur.simulation.listappend.ListOperation.Replace;
import io.murmur.simulation.listappend.ListTransaction;
import io.murmur.simulation.listappend.ListTransaction.Outcome;
import io.murmur.simulation.listappend.ListTransaction.Position;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates Redis requests into transactions on lists, for {@link ListAppendCheck}.
 *
 * <p>Each message and each element of the queue counts as a key of its own, which its sender writes and its receivers
 * read. A pop also deletes that key, so a second pop of the element is an anomaly.
 */
final class RedisHistory {

    private static final Pattern CLUSTER_ERROR =
            Pattern.compile("(CLUSTERDOWN|TRYAGAIN|TIMEOUT|PARTIAL|CLOCKDRIFT|STALERING|IOERR|LOADING|EXECABORT) .*");

    /** The time within which a healthy node runs the commands of a client that has closed its connection. */
    private static final long UNREAD_NANOS = Duration.ofSeconds(2).toNanos();

    private final List<String> keys;
    private final boolean isHealthy;
    private final List<ListTransaction> history = new ArrayList<>();
    private final List<Violation> violations = new ArrayList<>();
    private final Set<String> pushed = new TreeSet<>();
    private final Set<String> taken = new HashSet<>();
    private int unknownPops;
    private boolean wasCleared;

    /**
     * Creates an empty history.
     *
     * @param keys the keys that a clear deletes
     * @param isHealthy whether no fault occurs, so that all commands must succeed, and clears are atomic
     */
    RedisHistory(List<String> keys, boolean isHealthy) {
        this.keys = keys;
        this.isHealthy = isHealthy;
    }

    /** Adds the next request of its connection, and returns its outcome. */
    Outcome add(Exchange exchange) {
        boolean hasWrongError = exchange.replies().stream()
                .anyMatch(reply -> reply.items().stream().anyMatch(RedisReply::isError)
                        || (reply.isError()
                                && !CLUSTER_ERROR.matcher(reply.toString()).matches()));
        if (hasWrongError || (isHealthy && !exchange.hasSucceeded())) {
            violations.add(new Violation("only faults make commands fail", exchange.toString()));
        }
        Outcome outcome = hasWrongError ? Outcome.UNKNOWN : outcomeOf(exchange);
        add(exchange, outcome, exchange.endNanos());
        return outcome;
    }

    /** Adds a write whose client has closed the connection right after sending it. */
    void addUnread(Exchange exchange) {
        add(exchange, isHealthy ? Outcome.COMMITTED : Outcome.UNKNOWN, exchange.endNanos() + UNREAD_NANOS);
    }

    /** Adds the arrival of a message at a subscriber. */
    void addDelivery(String subscriber, String message, long nowNanos) {
        history.add(new ListTransaction(
                "a delivery to " + subscriber,
                Position.NONE,
                List.of(Read.of(keyOf(message), message)),
                false,
                0,
                nowNanos,
                Outcome.COMMITTED));
    }

    private static Outcome outcomeOf(Exchange exchange) {
        RedisReply result = exchange.result();
        if (result == null) {
            return Outcome.UNKNOWN;
        }
        if (result.isError()) {
            return result.toString().matches(".*(outcome is unknown|partially applied)")
                    ? Outcome.UNKNOWN
                    : Outcome.ABORTED;
        }
        return startsWith(exchange, "WATCH") && result.isNil() ? Outcome.ABORTED : Outcome.COMMITTED;
    }

    private static boolean startsWith(Exchange exchange, String command) {
        return exchange.commands().getFirst().getFirst().equals(command);
    }

    private void add(Exchange exchange, Outcome outcome, long endNanos) {
        List<ListOperation> operations =
                operationsOf(exchange, outcome == Outcome.COMMITTED ? exchange.result() : null);
        // A conflict with WATCH is no failure, so later writes may follow it.
        Position position = startsWith(exchange, "WATCH") && outcome != Outcome.COMMITTED
                ? Position.NONE
                : new Position(lanesOf(exchange), exchange.packet());
        if (startsWith(exchange, "FLUSHDB") && !isHealthy) {
            // The keys are cleared in any order, so only one of them can stand for the clear in its lane.
            for (ListOperation deletion : operations) {
                history.add(new ListTransaction(
                        exchange.name(), position, List.of(deletion), true, exchange.startNanos(), endNanos, outcome));
                position = Position.NONE;
            }
        } else {
            history.add(new ListTransaction(
                    exchange.name(), position, operations, false, exchange.startNanos(), endNanos, outcome));
        }
        wasCleared |= startsWith(exchange, "FLUSHDB");
        unknownPops += startsWith(exchange, "BLPOP") && outcome == Outcome.UNKNOWN ? 1 : 0;
    }

    /** Returns a request's lanes. In slot order, it is in all of them unless it is one command on one slot. */
    private List<String> lanesOf(Exchange exchange) {
        if (exchange.isFullOrder()) {
            return List.of(exchange.connection());
        }
        List<String> all =
                Stream.concat(keys.stream(), Stream.of(PipelineGenerator.QUEUE)).toList();
        List<String> own =
                slotLanes(exchange, exchange.commands().getLast().stream().filter(all::contains));
        return own.size() == 1 ? own : slotLanes(exchange, all.stream());
    }

    private static List<String> slotLanes(Exchange exchange, Stream<String> keys) {
        return keys.map(key -> exchange.connection() + " slot " + Slots.of(key.getBytes(StandardCharsets.US_ASCII)))
                .distinct()
                .toList();
    }

    private List<ListOperation> operationsOf(Exchange exchange, @Nullable RedisReply result) {
        List<List<String>> commands = exchange.commands();
        int multi = commands.indexOf(List.of("MULTI"));
        if (multi < 0) {
            return operationsOf(commands.getFirst(), result);
        }
        List<ListOperation> operations = new ArrayList<>();
        if (result != null && exchange.replies().stream().noneMatch(RedisReply::isError)) {
            // The values that were read after WATCH are still current at the commit.
            for (int index = 0; index < multi; index++) {
                operations.addAll(
                        operationsOf(commands.get(index), exchange.replies().get(index)));
            }
        }
        for (int index = multi + 1; index < commands.size() - 1; index++) {
            operations.addAll(operationsOf(commands.get(index), item(result, index - multi - 1)));
        }
        return operations;
    }

    private List<ListOperation> operationsOf(List<String> words, @Nullable RedisReply reply) {
        if (words.contains(PipelineGenerator.QUEUE)) {
            return queueOperationsOf(words, reply);
        }
        return switch (words.getFirst()) {
            case "GET", "LRANGE" -> List.of(read(words.get(1), reply));
            case "MGET" -> List.of(read(words.get(1), item(reply, 0)), read(words.get(2), item(reply, 1)));
            case "APPEND", "RPUSH" -> List.of(new Append(words.get(1), element(words.get(2))));
            case "SET" ->
                words.contains("GET")
                        ? List.of(read(words.get(1), reply), replace(words, 1))
                        : List.of(replace(words, 1));
            case "MSET" -> List.of(replace(words, 1), replace(words, 3));
            case "DEL" -> List.of(new Delete(words.get(1)));
            case "FLUSHDB" -> keys.stream().<ListOperation>map(Delete::new).toList();
            case "PUBLISH" -> List.of(send(words.get(2)));
            case "PING", "WATCH" -> List.of();
            default -> throw new IllegalArgumentException("unknown command: " + words);
        };
    }

    private List<ListOperation> queueOperationsOf(List<String> words, @Nullable RedisReply reply) {
        if (words.getFirst().equals("RPUSH")) {
            if (reply != null) {
                pushed.add(words.get(2));
            }
            return List.of(send(words.get(2)));
        }
        // The final LRANGE counts as a pop of the remaining elements.
        List<String> elements = reply == null
                ? List.of()
                : reply.items().stream()
                        .skip(words.getFirst().equals("BLPOP") ? 1 : 0)
                        .map(RedisReply::toString)
                        .toList();
        taken.addAll(elements);
        return elements.stream()
                .flatMap(element ->
                        Stream.<ListOperation>of(Read.of(keyOf(element), element), new Delete(keyOf(element))))
                .toList();
    }

    private static @Nullable RedisReply item(@Nullable RedisReply array, int index) {
        return array == null ? null : array.items().get(index);
    }

    private static Read read(String key, @Nullable RedisReply reply) {
        if (reply == null) {
            return new Read(key, null);
        }
        return Read.of(
                key,
                reply.type() == '*'
                        ? reply.items().stream().map(RedisReply::toString).collect(Collectors.joining())
                        : reply.text());
    }

    private static Replace replace(List<String> words, int keyIndex) {
        return new Replace(words.get(keyIndex), element(words.get(keyIndex + 1)));
    }

    private static Append send(String message) {
        return new Append(keyOf(message), element(message));
    }

    private static String keyOf(String message) {
        return "message " + element(message);
    }

    private static long element(String text) {
        return Long.parseLong(text.substring(0, text.length() - 1));
    }

    /** Checks the history, which must end with a read of all keys and of the queue. */
    List<Violation> check() {
        List<Violation> all = new ArrayList<>(violations);
        ListAppendCheck.check(history)
                .forEach(anomaly ->
                        all.add(new Violation("commands take effect atomically and in order", anomaly.toString())));
        List<String> missing =
                pushed.stream().filter(element -> !taken.contains(element)).toList();
        if (!wasCleared && missing.size() > unknownPops) {
            all.add(new Violation(
                    "a queue loses no element",
                    missing + " are missing after " + unknownPops + " pops with an unknown outcome"));
        }
        return all;
    }
}
