package io.murmur.redis.session;

import io.murmur.datatypes.collection.FieldChange;
import io.murmur.model.KeyEvent;
import java.util.Set;

/**
 * The subject of a keyspace notification.
 *
 * @param kind the class of events that must be enabled
 */
public record KeyspaceEvent(KeyEvent kind, String name) {

    private static final Set<String> RECREATING_EVENTS = Set.of("copy_to", "restore", "rename_to");

    /**
     * Returns whether the event affects elements of a collection. It is then published even if the collection
     * becomes empty.
     */
    public boolean affectsElements() {
        return kind != KeyEvent.GENERIC && kind != KeyEvent.STRING && !name.endsWith("store");
    }

    /** Returns whether Redis deletes an existing key and adds it again, so that it counts as new. */
    public boolean recreatesKey() {
        return RECREATING_EVENTS.contains(name);
    }

    /** Returns whether the event replaces the whole value of a key that stays in place. */
    public boolean replacesValue() {
        return (name.endsWith("store") && !recreatesKey()) || name.equals("set");
    }

    /** Returns the event name for a change to a hash field or set member. */
    public String fieldEventName(FieldChange.Kind part) {
        boolean isHash = kind == KeyEvent.HASH;
        return switch (part) {
            case WRITTEN -> name.startsWith("hincrby") ? name : isHash ? "hset" : "sadd";
            case REMOVED -> name.equals("spop") ? name : isHash ? "hdel" : "srem";
            case EXPIRY_SET -> isHash ? "hexpire" : "sexpire";
            case PERSISTED -> isHash ? "hpersist" : "spersist";
            case EXPIRED -> isHash ? "hexpired" : "sexpired";
        };
    }
}
