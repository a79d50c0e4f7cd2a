package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.Lists;
import io.murmur.datatypes.collection.FieldChange;
import io.murmur.datatypes.stream.StreamEvent;
import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.KeyKind;
import io.murmur.peer.Publication;
import io.murmur.redis.pubsub.KeyChange.Ttl;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.KeyspaceEvent;
import io.murmur.security.Permission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Publishes Redis keyspace notifications to the subscribers of a cache on all nodes. Thread-safe. */
public final class KeyspaceNotifier {

    private static final Set<String> OTHER_ZADD_OPTIONS = Set.of("nx", "xx", "gt", "lt", "ch");

    private static final Set<String> EXPIRY_OPTIONS = Set.of("ex", "px", "exat", "pxat");

    private final Consumer<Publication> channels;

    /** Creates a notifier that publishes its messages through {@code channels}. */
    public KeyspaceNotifier(Consumer<Publication> channels) {
        this.channels = channels;
    }

    /** Returns the key that a notification of this class is about. */
    static byte[] keyOf(Publication notification) {
        String channel = new String(notification.channel(), ISO_8859_1);
        String subject = channel.substring(channel.indexOf(':') + 1);
        String key = switch (channel.substring("__".length(), channel.indexOf('@'))) {
            case "keyevent" -> new String(notification.content(), ISO_8859_1);
            case "subkeyevent" -> {
                String content = new String(notification.content(), ISO_8859_1);
                int start = content.indexOf(':') + 1;
                yield content.substring(start, start + Integer.parseInt(content.substring(0, start - 1)));
            }
            case "subkeyspaceitem" -> subject.substring(0, subject.indexOf('\n'));
            case "subkeyspaceevent" -> subject.substring(subject.indexOf('|') + 1);
            default -> subject;
        };
        return key.getBytes(ISO_8859_1);
    }

    /** Publishes the enabled notifications for a command's change to a key. */
    public void changed(CommandCall call, byte[] key, @Nullable KeyChange change) {
        if (call.cache().events().isEmpty() || change == null || call.keyKind() != KeyKind.ENTRY) {
            return;
        }
        CommandRequest request = call.request();
        boolean isFirst = Arrays.equals(request.argument(1), key);
        KeyspaceEvent event = event(request, isFirst, change);
        Notification notification = notification(call, key);
        if (!change.hasUsualEvent()) {
            notification.publishCreationAndStreamEvents(change);
        } else if (event != null && !event.name().equals("rename_from")) {
            notification.publishCreation(event, change);
            KeyspaceEvent other = Objects.requireNonNull(event(request, !isFirst, change));
            // A rename reports its source here. A rotation of a list is one change with two events.
            if (!other.equals(event)
                    && (other.name().equals("rename_from")
                            || Arrays.equals(request.argument(1), request.argument(2)))) {
                notification(call, request.argument(1)).publish(other.kind(), other.name());
            }
            notification.publishChange(event, change, ttlChange(request, change));
        }
    }

    private Notification notification(CommandCall call, byte[] key) {
        CacheSettings cache = call.cache();
        return new Notification(subscriberCache(call), cache.name(), key, cache.events());
    }

    /** Returns the change of the TTL that a command reports in addition to its own event. */
    private static Ttl ttlChange(CommandRequest request, KeyChange change) {
        Set<String> options = options(request);
        if (!Collections.disjoint(options, EXPIRY_OPTIONS)) {
            return options.contains("enx") ? change.ttl() : Ttl.SET;
        }
        return switch (request.name()) {
            case "setex", "psetex" -> Ttl.SET;
            default -> options.contains("persist") ? change.ttl() : Ttl.UNCHANGED;
        };
    }

    /** Returns the lower-case options of a valid SET, MSETEX or INCREX, and none for other commands. */
    private static Set<String> options(CommandRequest request) {
        int index = switch (request.name()) {
            case "set" -> 3;
            case "msetex" -> 2 + 2 * (int) request.integer(1);
            case "increx" -> 2;
            default -> request.size();
        };
        Set<String> options = new HashSet<>();
        while (index < request.size()) {
            String option = request.text(index).toLowerCase(Locale.ROOT);
            options.add(option);
            // IFEQ and the other comparisons are followed by an arbitrary value.
            index += option.startsWith("if") ? 2 : 1;
        }
        return options;
    }

    private static String nameOf(StreamEvent event) {
        return switch (event) {
            case ADDED -> "xadd";
            case TRIMMED -> "xtrim";
            case DELETED -> "xdel";
            case HISTORY_SET -> "xsetid";
            case GROUP_CREATED -> "xgroup-create";
            case GROUP_POSITION_SET -> "xgroup-setid";
            case GROUP_DESTROYED -> "xgroup-destroy";
            case CONSUMER_CREATED -> "xgroup-createconsumer";
            case CONSUMER_DELETED -> "xgroup-delconsumer";
        };
    }

    /**
     * Publishes the enabled notifications for a write by a non-Redis client.
     *
     * @param subscriberCache the cache whose subscribers are notified
     * @param command the equivalent Redis command
     */
    public void changed(
            String subscriberCache, Key key, Set<KeyEvent> enabledEvents, String command, KeyChange change) {
        Notification notification = new Notification(subscriberCache, key.cache(), key.bytes(), enabledEvents);
        if (change.equals(KeyChange.ELEMENTS_EXPIRED)) {
            notification.publishFieldEvent(eventOf(command), FieldChange.Kind.EXPIRED, List.of());
            return;
        }
        notification.publishCreation(eventOf(command), change);
        notification.publishChange(eventOf(command), change, command.equals("set") ? change.ttl() : Ttl.UNCHANGED);
    }

    /**
     * Publishes {@code keymiss}, if enabled, for an absent key that Redis would have looked up for reading.
     *
     * @param isUpdate whether the key was found absent by an update rather than by a read
     */
    public void missed(CommandCall call, byte[] key, boolean isUpdate) {
        if (call.cache().events().contains(KeyEvent.MISS)
                && call.keyKind() == KeyKind.ENTRY
                && countsAsRead(call.request(), isUpdate)) {
            notification(call, key).publish(KeyEvent.MISS, "keymiss");
        }
    }

    private static boolean countsAsRead(CommandRequest request, boolean isUpdate) {
        return switch (request.name()) {
            case "getdel", "getex", "getset", "pfmerge", "xack", "xackdel" -> true;
            case "set" -> options(request).contains("get");
            case "delex" -> request.size() > 2;
            case "bitfield" -> !isUpdate;
            case "watch", "memory", "scan", "clusterscan" -> false;
            default -> {
                Command.Access access =
                        Objects.requireNonNull(CommandTable.find(request)).access();
                yield !isUpdate
                        && !(access.firstKey().contains(Permission.WRITE)
                                && access.otherKeys().contains(Permission.WRITE));
            }
        };
    }

    /**
     * Publishes {@code expired}, if enabled.
     *
     * @param subscriberCache the cache whose subscribers are notified
     */
    public void expired(String subscriberCache, Key key, Set<KeyEvent> enabledEvents) {
        new Notification(subscriberCache, key.cache(), key.bytes(), enabledEvents).publish(KeyEvent.EXPIRED, "expired");
    }

    /**
     * Publishes the enabled notifications for expired hash fields or set members.
     *
     * @param names the names that are known, possibly none
     * @param isLast whether the key has expired with them
     */
    void elementsExpired(
            String subscriberCache,
            Key key,
            Set<KeyEvent> enabledEvents,
            boolean isHash,
            List<byte[]> names,
            boolean isLast) {
        Notification notification = new Notification(subscriberCache, key.cache(), key.bytes(), enabledEvents);
        notification.publishFieldEvent(eventOf(isHash ? "hdel" : "srem"), FieldChange.Kind.EXPIRED, names);
        if (isLast) {
            notification.publish(KeyEvent.GENERIC, "del");
        }
    }

    /**
     * Returns the cache whose subscribers are notified about a command: the command's database of the client's selected
     * cache, even if prefix routing stores the key in another cache.
     */
    private static String subscriberCache(CommandCall call) {
        int index = Database.of(call.cache().name()).index();
        return Database.of(call.selectedCache().name()).sibling(index).cache();
    }

    private static KeyspaceEvent eventOf(String command) {
        return CommandTable.get(command).events().getFirst();
    }

    /** Returns the event that a command causes for its first key or for the others, or null if there is none. */
    private static @Nullable KeyspaceEvent event(CommandRequest request, boolean isFirst, KeyChange change) {
        return switch (request.name()) {
            case "getex" ->
                new KeyspaceEvent(KeyEvent.GENERIC, request.is(request.size() - 1, "persist") ? "persist" : "expire");
            case "move" -> new KeyspaceEvent(KeyEvent.GENERIC, change.exists() ? "move_to" : "move_from");
            case "lmove", "blmove", "lmovem", "blmovem" ->
                isFirst
                        ? new KeyspaceEvent(KeyEvent.LIST, request.is(3, "left") ? "lpop" : "rpop")
                        : new KeyspaceEvent(KeyEvent.LIST, request.is(4, "left") ? "lpush" : "rpush");
            case "lmpop", "blmpop" -> new KeyspaceEvent(KeyEvent.LIST, popsFrom(request, "left") ? "lpop" : "rpop");
            case "zmpop", "bzmpop" ->
                new KeyspaceEvent(KeyEvent.SORTED_SET, popsFrom(request, "min") ? "zpopmin" : "zpopmax");
            case "increx" -> eventOf(options(request).contains("byfloat") ? "incrbyfloat" : "increx");
            case "zadd" -> eventOf(hasIncrOption(request) ? "zincrby" : "zadd");
            default -> {
                Command command = CommandTable.find(request);
                if (command == null || command.events().isEmpty()) {
                    yield null;
                }
                yield isFirst ? command.events().getFirst() : command.events().getLast();
            }
        };
    }

    /** Returns whether a valid multi-key pop names this end after its keys. */
    private static boolean popsFrom(CommandRequest request, String end) {
        int keyCountIndex = request.name().startsWith("b") ? 2 : 1;
        return request.is(keyCountIndex + Integer.parseInt(request.text(keyCountIndex)) + 1, end);
    }

    /** Returns whether {@code INCR} is among the options of a {@code ZADD}, which precede the first score. */
    private static boolean hasIncrOption(CommandRequest request) {
        int index = 2;
        while (OTHER_ZADD_OPTIONS.contains(request.text(index).toLowerCase(Locale.ROOT))) {
            index++;
        }
        return request.is(index, "incr");
    }

    /** Publishes the notifications for one key. */
    private final class Notification {
        private final Database database;
        private final String source;
        private final byte[] key;
        private final Set<KeyEvent> enabledEvents;

        Notification(String subscriberCache, String source, byte[] key, Set<KeyEvent> enabledEvents) {
            this.source = source;
            this.database = Database.of(subscriberCache);
            this.key = key;
            this.enabledEvents = enabledEvents;
        }

        /** Publishes the events that precede the command's own. */
        void publishCreation(KeyspaceEvent event, KeyChange change) {
            if (change.isCreation() || (change.exists() && event.recreatesKey())) {
                publish(KeyEvent.NEW, "new");
            }
            if (event.replacesValue()) {
                publishReplacement(change);
            }
        }

        /** Publishes the command's own event, and those that follow it. */
        void publishChange(KeyspaceEvent event, KeyChange change, Ttl ttl) {
            boolean isMoved = event.name().equals("move_from");
            if (!change.fieldChanges().isEmpty()) {
                publishFieldEvents(event, change.fieldChanges());
            } else if (change.exists() || event.affectsElements() || isMoved) {
                publish(event.kind(), event.name());
            }
            if (event.recreatesKey()) {
                publishReplacement(change);
            }
            if (change.exists() && ttl != Ttl.UNCHANGED) {
                publish(KeyEvent.GENERIC, ttl == Ttl.SET ? "expire" : "persist");
            }
            if (change.ttl() == Ttl.ELAPSED) {
                publish(KeyEvent.EXPIRED, "expired");
            }
            if ((change.existed() || change.isCreation()) && !change.exists() && !isMoved) {
                publish(KeyEvent.GENERIC, "del");
            }
        }

        private void publishReplacement(KeyChange change) {
            if (change.isPreviousKnown() && change.existed() && change.exists()) {
                publish(KeyEvent.OVERWRITTEN, "overwritten");
                if (change.hasTypeChanged()) {
                    publish(KeyEvent.TYPE_CHANGED, "type_changed");
                }
            }
        }

        void publishCreationAndStreamEvents(KeyChange change) {
            if (!change.existed()) {
                publish(KeyEvent.NEW, "new");
            }
            change.streamEvents().forEach(event -> publish(KeyEvent.STREAM, nameOf(event)));
        }

        /** Publishes one event for each group of fields or members with the same kind of change. */
        private void publishFieldEvents(KeyspaceEvent event, List<FieldChange> parts) {
            Map<FieldChange.Kind, List<byte[]>> byKind = new LinkedHashMap<>();
            parts.forEach(part -> byKind.computeIfAbsent(part.kind(), ignored -> new ArrayList<>())
                    .add(part.name()));
            byKind.forEach((kind, names) -> publishFieldEvent(event, kind, names));
        }

        void publishFieldEvent(KeyspaceEvent event, FieldChange.Kind kind, List<byte[]> names) {
            // Valkey has the expiry of fields in the class of expired keys, and Redis in that of hashes.
            boolean isEnabledAsExpiry = kind == FieldChange.Kind.EXPIRED && enabledEvents.contains(KeyEvent.EXPIRED);
            publish(isEnabledAsExpiry ? KeyEvent.EXPIRED : event.kind(), event.fieldEventName(kind));
            if (event.kind() == KeyEvent.HASH && !names.isEmpty()) {
                publishSubkeyEvents(
                        event.fieldEventName(kind), Lists.transform(names, name -> new String(name, ISO_8859_1)));
            }
        }

        /** Publishes the subkey notifications, which name the changed hash fields. */
        private void publishSubkeyEvents(String event, List<String> names) {
            String keyName = new String(key, ISO_8859_1);
            String all = names.stream().map(Notification::lengthPrefixed).collect(Collectors.joining(","));
            if (enabledEvents.contains(KeyEvent.PARTS_BY_KEY)) {
                send("subkeyspace", keyName, event + "|" + all);
            }
            if (enabledEvents.contains(KeyEvent.PARTS_BY_EVENT)) {
                send("subkeyevent", event, lengthPrefixed(keyName) + "|" + all);
            }
            // A line feed separates key and field, so a key that contains one would be ambiguous.
            if (enabledEvents.contains(KeyEvent.BY_PART) && keyName.indexOf('\n') < 0) {
                names.forEach(name -> send("subkeyspaceitem", keyName + "\n" + name, event));
            }
            if (enabledEvents.contains(KeyEvent.PARTS_BY_EVENT_AND_KEY)) {
                send("subkeyspaceevent", event + "|" + keyName, all);
            }
        }

        /** Formats a name as {@code length:name}. */
        private static String lengthPrefixed(String name) {
            return name.length() + ":" + name;
        }

        void publish(KeyEvent kind, String event) {
            if (!enabledEvents.contains(kind)) {
                return;
            }
            if (enabledEvents.contains(KeyEvent.BY_KEY)) {
                send("keyspace", new String(key, ISO_8859_1), event);
            }
            if (enabledEvents.contains(KeyEvent.BY_EVENT)) {
                send("keyevent", event, new String(key, ISO_8859_1));
            }
        }

        private void send(String kind, String subject, String content) {
            String channel = "__" + kind + "@" + database.index() + "__:" + subject;
            channels.accept(new Publication(
                    database.parent(), source, false, channel.getBytes(ISO_8859_1), content.getBytes(ISO_8859_1)));
        }
    }
}
