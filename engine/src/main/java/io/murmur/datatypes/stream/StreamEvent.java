package io.murmur.datatypes.stream;

/** The kinds of change to a stream that cause keyspace notifications, in the order of their publication. */
public enum StreamEvent {
    ADDED,
    TRIMMED,
    DELETED,
    HISTORY_SET,
    GROUP_CREATED,
    GROUP_POSITION_SET,
    GROUP_DESTROYED,
    CONSUMER_CREATED,
    CONSUMER_DELETED
}
