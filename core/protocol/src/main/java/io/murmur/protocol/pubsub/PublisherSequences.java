package io.murmur.protocol.pubsub;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Detects duplicate, late and missing messages by their sequence numbers. They occur when a publisher switches to
 * another node. Remembers the {@value #MAX_PUBLISHERS} most recently active publishers. Not thread-safe.
 */
public final class PublisherSequences {

    static final int MAX_PUBLISHERS = 1 << 16;

    /** The relation of a message to the earlier ones of its publisher. */
    public enum Arrival {
        /** It follows the previous message, or it is the first that has arrived. */
        NEXT,
        /** It is new, but the message before it has not arrived. */
        AFTER_GAP,
        /** It has arrived before. */
        DUPLICATE,
        /** A later message has overtaken it, and it may never have arrived before. */
        LATE;

        /** Returns whether the message can be delivered without repeating or reordering messages. */
        public boolean isNew() {
            return this == NEXT || this == AFTER_GAP;
        }
    }

    /** A publisher's latest consecutive sequence numbers. Both ends are inclusive. */
    private record Range(long first, long last) {}

    private final Map<Long, Range> ranges = new LinkedHashMap<>(16, 0.75f, true);

    /** Records the arrival of a message, and classifies it. */
    public Arrival record(MessageOrigin origin) {
        long sequence = origin.sequence();
        Range range = ranges.get(origin.publisher());
        if (range != null && sequence <= range.last()) {
            return sequence >= range.first() ? Arrival.DUPLICATE : Arrival.LATE;
        }
        boolean isConsecutive = range != null && sequence == range.last() + 1;
        ranges.put(origin.publisher(), new Range(range != null && isConsecutive ? range.first() : sequence, sequence));
        if (ranges.size() > MAX_PUBLISHERS) {
            ranges.remove(ranges.keySet().iterator().next());
        }
        return range == null || isConsecutive ? Arrival.NEXT : Arrival.AFTER_GAP;
    }
}
