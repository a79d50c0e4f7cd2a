package io.murmur.testing.redis.differential;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Receives the keyspace notifications of one server, and assigns them to steps by the lane in their key. */
final class EventSubscriber {

    private static final String MARKER = "marker";
    private static final Pattern LANE = Pattern.compile("\\{\\D*(\\d+)");

    private final Pipeline connection;
    private final ListMultimap<Integer, String> unreadByLane = LinkedListMultimap.create();

    EventSubscriber(Pipeline connection) throws IOException {
        this.connection = connection;
        connection.call("PSUBSCRIBE", "*{*");
    }

    /** Returns the command that must precede and follow a step. */
    static List<String> marker(Step step) {
        return List.of("PUBLISH", MARKER + "{" + step.lane() + "}", "");
    }

    /** Returns the channel and the message of each notification between the step's markers. */
    List<String> receive(Step step, List<Resp> replies) throws IOException {
        readUntilMarker(step.lane());
        List<String> events = readUntilMarker(step.lane());
        boolean isPipeline =
                step.commands().size() > 1 && !step.commands().getFirst().contains("MULTI");
        if (isPipeline || events.stream().anyMatch(event -> event.endsWith(" expired"))) {
            // Murmur runs pipelined commands on different keys concurrently. Redis expires keys in any order.
            events.sort(Comparator.comparing(event -> event.substring(0, event.indexOf(' '))));
        }
        // Redis looks up some keys twice, and stops at the first error.
        List<String> misses =
                events.stream().filter(event -> event.endsWith(" keymiss")).toList();
        events.removeAll(misses);
        if (replies.stream().noneMatch(Resp::isError)) {
            events.addAll(new TreeSet<>(misses));
        }
        return events;
    }

    private List<String> readUntilMarker(int lane) throws IOException {
        List<String> events = new ArrayList<>();
        for (String event = read(lane); !event.startsWith(MARKER); event = read(lane)) {
            events.add(event);
        }
        return events;
    }

    private String read(int lane) throws IOException {
        while (!unreadByLane.containsKey(lane)) {
            List<Resp> message = connection.read().items();
            String event = message.get(2).text() + " " + message.get(3).text();
            unreadByLane.put(
                    Integer.valueOf(LANE.matcher(event)
                            .results()
                            .findFirst()
                            .orElseThrow()
                            .group(1)),
                    event);
        }
        return unreadByLane.get(lane).removeFirst();
    }
}
