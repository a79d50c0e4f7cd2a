package io.murmur.security.audit;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits the lines for the events of one user, type and outcome during one time window. The first occurrence of an event gets
 * a line immediately, and its repetitions share one line at the end of the window. Not thread-safe.
 */
final class EventWindow {

    /** Maximum number of different events. Further ones are only counted. */
    static final int MAX_EVENTS = 1000;

    /** Maximum number of different events of one actor. Further ones lose their details, and are merged by action. */
    static final int MAX_EVENTS_PER_ACTOR = 100;

    /**
     * A line of the log.
     *
     * @param wallMillis the time of the last occurrence
     * @param count the number of occurrences that no other line reports
     */
    record Line(AuditEvent event, long wallMillis, long count) {}

    private final Map<AuditEvent, Line> repetitions = new LinkedHashMap<>();
    private final Map<Actor, Integer> eventsByActor = new HashMap<>();

    /** Adds an occurrence of an event, and appends its line to {@code lines} if it is the first. */
    void add(AuditEvent event, long wallMillis, List<Line> lines) {
        AuditEvent kept = reduce(event);
        Line before = repetitions.get(kept);
        if (before != null) {
            repetitions.put(kept, new Line(kept, wallMillis, before.count() + 1));
        } else {
            repetitions.put(kept, new Line(kept, wallMillis, 0));
            eventsByActor.merge(kept.actor(), 1, Integer::sum);
            lines.add(new Line(kept, wallMillis, 1));
        }
    }

    /** Returns the event, or a less specific one if a limit is reached. */
    private AuditEvent reduce(AuditEvent event) {
        boolean isActorOverLimit = eventsByActor.getOrDefault(event.actor(), 0) >= MAX_EVENTS_PER_ACTOR;
        AuditEvent reduced = isActorOverLimit && !repetitions.containsKey(event) ? event.withoutDetails() : event;
        if (repetitions.size() < MAX_EVENTS || repetitions.containsKey(reduced)) {
            return reduced;
        }
        Actor anywhere = new Actor(Actor.Protocol.LOCAL, event.actor().user(), "");
        return new AuditEvent(event.type(), anywhere, "dropped", "", "", event.outcome(), "too many events");
    }

    /** Appends a line for each event that was repeated. */
    void end(List<Line> lines) {
        repetitions.values().stream().filter(line -> line.count() > 0).forEach(lines::add);
    }
}
