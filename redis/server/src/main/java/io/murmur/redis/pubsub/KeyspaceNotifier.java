package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.cluster.message.Publication;
import io.murmur.datatypes.collection.FieldChange;
import io.murmur.datatypes.stream.StreamEvent;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.KeyKind;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandCall;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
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

    /**
     * The events of each class, written as {@code event=command,command}. A single name is both the event and the
     * command.
     */
    private static final Map<KeyEvent, String> EVENTS = Map.of(
            KeyEvent.GENERIC,
            "del=del,unlink,getdel,delex,delifeq expire=expire,pexpire,expireat,pexpireat,getex"
                    + " persist copy_to=copy restore",
            KeyEvent.STRING,
            "set=set,setnx,setex,psetex,getset,mset,msetnx,msetex,bitop"
                    + " incrby=incr,decr,incrby,decrby,increx incrbyfloat"
                    + " append setrange setbit=setbit,bitfield pfadd=pfadd,pfmerge",
            KeyEvent.HASH,
            "hset=hset,hmset,hsetnx,hsetex,himport hdel=hdel,hgetdel hincrby hincrbyfloat"
                    + " hexpire=hexpire,hpexpire,hexpireat,hpexpireat,hgetex hpersist",
            KeyEvent.LIST,
            "lpush=lpush,lpushx rpush=rpush,rpushx lpop=lpop,blpop"
                    + " rpop=rpop,brpop linsert lset lrem ltrim sortstore=sort",
            KeyEvent.SET,
            "sadd=sadd,saddex srem spop sexpire=sexpire,spexpire,sexpireat,spexpireat"
                    + " spersist sinterstore sunionstore sdiffstore",
            KeyEvent.STREAM,
            "xadd",
            KeyEvent.SORTED_SET,
            "zadd zincr=zincrby zrem zpopmin=zpopmin,bzpopmin zpopmax=zpopmax,bzpopmax zremrangebyscore zremrangebyrank"
                    + " zremrangebylex zinterstore zunionstore zdiffstore zrangestore"
                    + " zadd=geoadd geosearchstore georadiusstore=georadius,georadiusbymember");

    private static final Map<String, Event> BY_COMMAND = byCommand();

    /** A keyspace event. Names are held as ISO-8859-1, so that they can contain any bytes. */
    private record Event(KeyEvent kind, String name) {

        /**
         * Returns whether the event affects elements of a collection. It is then published even if the collection
         * becomes empty.
         */
        boolean affectsElements() {
            return kind != KeyEvent.GENERIC && kind != KeyEvent.STRING && !name.endsWith("store");
        }

        /** Returns whether the event replaces the whole value. */
        boolean replacesValue() {
            return name.endsWith("store") || REPLACING_EVENTS.contains(name);
        }

        /** Returns the event name for a change to a hash field or set member. */
        String fieldEventName(FieldChange.Kind part) {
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

    private static final Set<String> REPLACING_EVENTS = Set.of("set", "copy_to", "restore", "rename_to");

    private static final Set<String> OTHER_ZADD_OPTIONS = Set.of("nx", "xx", "gt", "lt", "ch");

    private static final Event DELETED = new Event(KeyEvent.GENERIC, "del");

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

    private static Map<String, Event> byCommand() {
        Map<String, Event> events = new HashMap<>();
        EVENTS.forEach((kind, definitions) -> {
            for (String token : definitions.split(" ")) {
                int equals = token.indexOf('=');
                String name = equals < 0 ? token : token.substring(0, equals);
                for (String command : token.substring(equals + 1).split(",")) {
                    events.put(command, new Event(kind, name));
                }
            }
        });
        return events;
    }

    /** Publishes the enabled notifications for a command's change to a key. */
    public void changed(CommandCall call, byte[] key, @Nullable KeyChange change) {
        Set<KeyEvent> enabledEvents = call.cache().events();
        if (enabledEvents.isEmpty() || change == null || call.keyKind() != KeyKind.ENTRY) {
            return;
        }
        Event event = event(call.request(), key, change);
        Notification notification =
                new Notification(subscriberCache(call), call.cache().name(), key, enabledEvents);
        if (!change.streamEvents().isEmpty()) {
            notification.publishStreamEvents(change);
        } else if (event != null) {
            notification.publishAll(event, change);
        }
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
        new Notification(subscriberCache, key.cache(), key.bytes(), enabledEvents)
                .publishAll(Objects.requireNonNull(BY_COMMAND.get(command)), change);
    }

    /** Publishes {@code keymiss}, if enabled, for a read of a missing key. */
    public void missed(CommandCall call, byte[] key) {
        if (call.cache().events().contains(KeyEvent.MISS) && call.keyKind() == KeyKind.ENTRY) {
            new Notification(
                            subscriberCache(call),
                            call.cache().name(),
                            key,
                            call.cache().events())
                    .publish(KeyEvent.MISS, "keymiss");
        }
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
     * Returns the cache whose subscribers are notified about a command: the command's database of the client's selected
     * cache, even if prefix routing stores the key in another cache.
     */
    private static String subscriberCache(CommandCall call) {
        int index = Database.of(call.cache().name()).index();
        return Database.of(call.session().cache().name()).sibling(index).cache();
    }

    /** Returns the event that a command causes for one of its keys, or null if there is none. */
    private static @Nullable Event event(CommandRequest request, byte[] key, KeyChange change) {
        boolean isFirst = Arrays.equals(request.argument(1), key);
        return switch (request.name()) {
            case "rename", "renamenx" -> new Event(KeyEvent.GENERIC, isFirst ? "rename_from" : "rename_to");
            case "move" -> new Event(KeyEvent.GENERIC, change.exists() ? "move_to" : "move_from");
            case "smove" -> new Event(KeyEvent.SET, isFirst ? "srem" : "sadd");
            case "zmove", "bzmove", "zmovemember" -> new Event(KeyEvent.SORTED_SET, isFirst ? "zrem" : "zadd");
            case "rpoplpush", "brpoplpush" -> new Event(KeyEvent.LIST, isFirst ? "rpop" : "lpush");
            case "lmove", "blmove", "lmovem", "blmovem" ->
                isFirst
                        ? new Event(KeyEvent.LIST, request.is(3, "left") ? "lpop" : "rpop")
                        : new Event(KeyEvent.LIST, request.is(4, "left") ? "lpush" : "rpush");
            case "lmpop", "blmpop" -> new Event(KeyEvent.LIST, popsFrom(request, "left") ? "lpop" : "rpop");
            case "zmpop", "bzmpop" -> new Event(KeyEvent.SORTED_SET, popsFrom(request, "min") ? "zpopmin" : "zpopmax");
            case "zadd" -> new Event(KeyEvent.SORTED_SET, hasIncrOption(request) ? "zincr" : "zadd");
            default -> BY_COMMAND.get(request.name());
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

        void publishAll(Event event, KeyChange change) {
            if (!change.existed() && change.exists()) {
                publish(KeyEvent.NEW, "new");
            }
            if (change.isPreviousKnown() && change.existed() && change.exists() && event.replacesValue()) {
                publish(KeyEvent.OVERWRITTEN, "overwritten");
                if (change.hasTypeChanged()) {
                    publish(KeyEvent.TYPE_CHANGED, "type_changed");
                }
            }
            if (!change.fieldChanges().isEmpty()) {
                publishFieldEvents(event, change.fieldChanges());
            } else if (change.exists()
                    || event.affectsElements()
                    || event.name().endsWith("_from")) {
                publish(event.kind(), event.name());
            }
            if (change.exists() && change.hasNewExpiry() && event.name().equals("set")) {
                publish(KeyEvent.GENERIC, "expire");
            }
            if (change.existed() && !change.exists() && !event.name().endsWith("_from")) {
                publish(DELETED.kind(), DELETED.name());
            }
        }

        void publishStreamEvents(KeyChange change) {
            if (!change.existed()) {
                publish(KeyEvent.NEW, "new");
            }
            change.streamEvents().forEach(event -> publish(KeyEvent.STREAM, nameOf(event)));
        }

        /** Publishes one event for each group of fields or members with the same kind of change. */
        private void publishFieldEvents(Event event, List<FieldChange> parts) {
            Map<String, Set<String>> byEvent = new LinkedHashMap<>();
            for (FieldChange part : parts) {
                byEvent.computeIfAbsent(event.fieldEventName(part.kind()), ignored -> new LinkedHashSet<>())
                        .add(new String(part.name(), ISO_8859_1));
            }
            byEvent.forEach((name, names) -> {
                publish(event.kind(), name);
                if (event.kind() == KeyEvent.HASH) {
                    publishSubkeyEvents(name, names);
                }
            });
        }

        /** Publishes the subkey notifications, which name the changed hash fields. */
        private void publishSubkeyEvents(String event, Set<String> names) {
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
