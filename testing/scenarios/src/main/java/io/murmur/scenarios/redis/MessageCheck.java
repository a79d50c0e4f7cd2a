package io.murmur.scenarios.redis;

import io.murmur.simulation.Violation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks what subscribers receive. No message arrives twice, and those of a connection with full order arrive in that
 * order. Without faults, all messages arrive, and the messages and events of a key arrive in commit order.
 */
final class MessageCheck {

    static final String EVENT_PREFIX = "__keyspace@0__:";

    private final boolean isHealthy;
    private final Map<String, List<String>> received = new LinkedHashMap<>();

    /** Each acknowledged message, and the messages that must not follow it. */
    private final Map<String, List<String>> predecessors = new LinkedHashMap<>();

    private final Map<String, List<String>> byConnection = new HashMap<>();

    /** The keyspace events of each key, by subscriber. */
    private final Map<String, Map<String, List<String>>> events = new TreeMap<>();

    private boolean wasCleared;

    MessageCheck(boolean isHealthy) {
        this.isHealthy = isHealthy;
    }

    /** Adds the next request of its connection. A transaction that publishes is an APPEND, a GET and a PUBLISH. */
    void add(Exchange exchange) {
        wasCleared |= exchange.commands().contains(List.of("FLUSHDB"));
        for (List<String> words : exchange.commands()) {
            if (words.getFirst().equals("PUBLISH") && exchange.hasSucceeded()) {
                List<String> sent = byConnection.computeIfAbsent(exchange.connection(), name -> new ArrayList<>());
                List<String> earlier = new ArrayList<>(exchange.isFullOrder() ? sent : List.of());
                if (isHealthy && exchange.commands().size() > 1) {
                    Collections.addAll(
                            earlier,
                            exchange.replies()
                                    .getLast()
                                    .items()
                                    .get(1)
                                    .toString()
                                    .split("(?<=,)"));
                }
                predecessors.put(words.get(2), earlier);
                sent.add(words.get(2));
            }
        }
    }

    /** Adds a subscriber. Without faults, it must have subscribed before the first write. */
    void addSubscriber(String subscriber) {
        received.put(subscriber, new ArrayList<>());
    }

    void addDelivery(String subscriber, String channel, String message) {
        if (channel.startsWith(EVENT_PREFIX)) {
            events.computeIfAbsent(channel, key -> new TreeMap<>())
                    .computeIfAbsent(subscriber, name -> new ArrayList<>())
                    .add(message);
        } else {
            Objects.requireNonNull(received.get(subscriber)).add(message);
        }
    }

    List<Violation> check() {
        List<Violation> violations = new ArrayList<>();
        received.forEach((subscriber, messages) -> problemOf(messages)
                .ifPresent(problem -> violations.add(
                        new Violation("messages arrive once and in order", subscriber + " " + problem))));
        // The events after a clear do not wait for those before it.
        if (isHealthy && !wasCleared) {
            events.forEach((channel, bySubscriber) -> {
                if (!isOneValidOrder(List.copyOf(bySubscriber.values()))) {
                    violations.add(
                            new Violation("keyspace events arrive in commit order", channel + " " + bySubscriber));
                }
            });
        }
        return violations;
    }

    private Optional<String> problemOf(List<String> messages) {
        Map<String, Integer> positions = new HashMap<>();
        for (String message : messages) {
            if (positions.put(message, positions.size()) != null) {
                return Optional.of("received " + message + " twice");
            }
        }
        for (int index = 0; index < messages.size(); index++) {
            for (String earlier : predecessors.getOrDefault(messages.get(index), List.of())) {
                if (positions.getOrDefault(earlier, -1) > index) {
                    return Optional.of("received " + messages.get(index) + " before " + earlier);
                }
            }
        }
        return predecessors.keySet().stream()
                .filter(message -> isHealthy && !positions.containsKey(message))
                .findFirst()
                .map(message -> "never received " + message);
    }

    /** Returns whether all subscribers have the same events of a key, in which only an existing key is deleted. */
    private boolean isOneValidOrder(List<List<String>> orders) {
        List<String> first = orders.getFirst();
        return Collections.frequency(orders, first) == received.size()
                && !first.getFirst().equals("del")
                && Collections.indexOfSubList(first, List.of("del", "del")) < 0;
    }
}
