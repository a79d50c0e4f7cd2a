package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.cluster.message.Publication;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandCall;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Notices of what happens to keys, on the channels that Redis has for them, to listeners of the same cache at all nodes. From any thread. */
public final class KeyNotices {

    /** By kind, the events and behind each one the commands that bring it about; a word alone is both. */
    private static final Map<KeyEvent, String> EVENTS = Map.of(
            KeyEvent.GENERIC,
            "del=del,unlink,getdel,delex,delifeq expire=expire,pexpire,expireat,pexpireat,getex persist copy_to=copy restore",
            KeyEvent.STRING,
            "set=set,setnx,setex,psetex,getset,mset,msetnx,msetex,bitop incrby=incr,decr,incrby,decrby,increx incrbyfloat"
                    + " append setrange setbit=setbit,bitfield",
            KeyEvent.HASH,
            "hset=hset,hmset,hsetnx,hsetex,himport hdel=hdel,hgetdel hincrby hincrbyfloat"
                    + " hexpire=hexpire,hpexpire,hexpireat,hpexpireat,hgetex hpersist",
            KeyEvent.LIST,
            "lpush=lpush,lpushx rpush=rpush,rpushx lpop=lpop,blpop rpop=rpop,brpop linsert lset lrem ltrim sortstore=sort",
            KeyEvent.SET,
            "sadd=sadd,saddex srem spop sexpire=sexpire,spexpire,sexpireat,spexpireat spersist sinterstore sunionstore sdiffstore",
            KeyEvent.SORTED_SET,
            "zincr=zincrby zrem zpopmin=zpopmin,bzpopmin zpopmax=zpopmax,bzpopmax zremrangebyscore zremrangebyrank"
                    + " zremrangebylex zinterstore zunionstore zdiffstore zrangestore");

    private static final Map<String, Event> BY_COMMAND = byCommand();

    /** What has happened to a key; all names are in the encoding of one byte for each letter, so that any bytes can be one. */
    private record Event(KeyEvent kind, String name) {

        /** Whether it is about parts of a value, and told as well when none is left. */
        boolean isOfParts() {
            return kind != KeyEvent.GENERIC && kind != KeyEvent.STRING && !name.endsWith("store");
        }

        /** Whether the whole value is another one. */
        boolean isOfWhole() {
            return name.endsWith("store") || WHOLE.contains(name);
        }

        /** What it is called that this has happened to a field or a member. */
        String ofPart(PartChange.Kind part) {
            boolean isOfHash = kind == KeyEvent.HASH;
            return switch (part) {
                case WRITTEN -> name.startsWith("hincrby") ? name : isOfHash ? "hset" : "sadd";
                case REMOVED -> name.equals("spop") ? name : isOfHash ? "hdel" : "srem";
                case TIMED -> isOfHash ? "hexpire" : "sexpire";
                case KEPT -> isOfHash ? "hpersist" : "spersist";
                case EXPIRED -> isOfHash ? "hexpired" : "sexpired";
            };
        }
    }

    private static final Set<String> WHOLE = Set.of("set", "copy_to", "restore", "rename_to");

    private static final Event DELETED = new Event(KeyEvent.GENERIC, "del");

    private final Consumer<Publication> channels;

    /** @param channels tells all who listen */
    public KeyNotices(Consumer<Publication> channels) {
        this.channels = channels;
    }

    private static Map<String, Event> byCommand() {
        Map<String, Event> events = new HashMap<>();
        EVENTS.forEach((kind, words) -> {
            for (String word : words.split(" ")) {
                int equals = word.indexOf('=');
                String name = equals < 0 ? word : word.substring(0, equals);
                for (String command : word.substring(equals + 1).split(",")) {
                    events.put(command, new Event(kind, name));
                }
            }
        });
        return events;
    }

    /** Tells what a command has done to a key, if anybody wants to hear of it. */
    public void changed(CommandCall call, byte[] key, @Nullable KeyChange change) {
        Set<KeyEvent> wanted = call.cache().events();
        if (wanted.isEmpty() || change == null) {
            return;
        }
        Event event = event(call.request(), key, change);
        if (event != null) {
            new Notice(listeners(call), call.cache().name(), key, wanted).tellAll(event, change);
        }
    }

    /**
     * Tells what somebody who speaks another protocol has done to a key.
     *
     * @param listeners the cache of those who are told
     * @param command the one of Redis that would have done the same
     */
    public void changed(String listeners, Key key, Set<KeyEvent> wanted, String command, KeyChange change) {
        new Notice(listeners, key.cache(), key.bytes(), wanted)
                .tellAll(Objects.requireNonNull(BY_COMMAND.get(command)), change);
    }

    /** Tells that somebody has looked for a key that is not there. */
    public void missed(CommandCall call, byte[] key) {
        if (call.cache().events().contains(KeyEvent.MISS)) {
            new Notice(listeners(call), call.cache().name(), key, call.cache().events()).tell(KeyEvent.MISS, "keymiss");
        }
    }

    /**
     * Tells that a value has expired.
     *
     * @param listeners the cache of those who are told
     */
    public void expired(String listeners, Key key, Set<KeyEvent> wanted) {
        new Notice(listeners, key.cache(), key.bytes(), wanted).tell(KeyEvent.EXPIRED, "expired");
    }

    /** Returns the database of a command as its client sees it, also if a key's prefix has chosen another cache. */
    private static String listeners(CommandCall call) {
        int index = Database.of(call.cache().name()).index();
        return Database.of(call.session().cache().name()).sibling(index).cache();
    }

    /** The event that a command is for one of its keys; null when there is none. */
    private static @Nullable Event event(CommandRequest request, byte[] key, KeyChange change) {
        boolean isFirst = Arrays.equals(request.word(1), key);
        return switch (request.name()) {
            case "rename", "renamenx" -> new Event(KeyEvent.GENERIC, isFirst ? "rename_from" : "rename_to");
            case "move" -> new Event(KeyEvent.GENERIC, change.isThere() ? "move_to" : "move_from");
            case "smove" -> new Event(KeyEvent.SET, isFirst ? "srem" : "sadd");
            case "zmove", "bzmove", "zmovemember" -> new Event(KeyEvent.SORTED_SET, isFirst ? "zrem" : "zadd");
            case "rpoplpush", "brpoplpush" -> new Event(KeyEvent.LIST, isFirst ? "rpop" : "lpush");
            case "lmove", "blmove", "lmovem", "blmovem" ->
                isFirst
                        ? new Event(KeyEvent.LIST, request.is(3, "left") ? "lpop" : "rpop")
                        : new Event(KeyEvent.LIST, request.is(4, "left") ? "lpush" : "rpush");
            case "lmpop", "blmpop" -> new Event(KeyEvent.LIST, has(request, "left") ? "lpop" : "rpop");
            case "zmpop", "bzmpop" -> new Event(KeyEvent.SORTED_SET, has(request, "min") ? "zpopmin" : "zpopmax");
            case "zadd" -> new Event(KeyEvent.SORTED_SET, has(request, "incr") ? "zincr" : "zadd");
            default -> BY_COMMAND.get(request.name());
        };
    }

    /** Whether a word is one of the last three, which for these commands are no keys. */
    private static boolean has(CommandRequest request, String word) {
        for (int place = Math.max(2, request.size() - 3); place < request.size(); place++) {
            if (request.is(place, word)) {
                return true;
            }
        }
        return false;
    }

    /** Notice of one key. */
    private final class Notice {
        private final Database database;
        private final String source;
        private final byte[] key;
        private final Set<KeyEvent> wanted;

        Notice(String listeners, String source, byte[] key, Set<KeyEvent> wanted) {
            this.source = source;
            this.database = Database.of(listeners);
            this.key = key;
            this.wanted = wanted;
        }

        void tellAll(Event event, KeyChange change) {
            if (!change.wasThere() && change.isThere()) {
                tell(KeyEvent.NEW, "new");
            }
            if (change.isFormerKnown() && change.wasThere() && change.isThere() && event.isOfWhole()) {
                tell(KeyEvent.OVERWRITTEN, "overwritten");
                if (change.isOfAnotherType()) {
                    tell(KeyEvent.TYPE_CHANGED, "type_changed");
                }
            }
            if (!change.parts().isEmpty()) {
                tellParts(event, change.parts());
            } else if (change.isThere() || event.isOfParts() || event.name().endsWith("_from")) {
                tell(event.kind(), event.name());
            }
            if (change.isThere() && change.isTimed() && event.name().equals("set")) {
                tell(KeyEvent.GENERIC, "expire");
            }
            if (change.wasThere() && !change.isThere() && !event.name().endsWith("_from")) {
                tell(DELETED.kind(), DELETED.name());
            }
        }

        /** One event for all parts to which the same has happened. */
        private void tellParts(Event event, List<PartChange> parts) {
            Map<String, Set<String>> byEvent = new LinkedHashMap<>();
            for (PartChange part : parts) {
                byEvent.computeIfAbsent(event.ofPart(part.kind()), ignored -> new LinkedHashSet<>())
                        .add(new String(part.name(), ISO_8859_1));
            }
            byEvent.forEach((name, names) -> {
                tell(event.kind(), name);
                if (event.kind() == KeyEvent.HASH) {
                    tellNames(name, names);
                }
            });
        }

        /** Tells of fields by their names. */
        private void tellNames(String event, Set<String> names) {
            String ofKey = new String(key, ISO_8859_1);
            String all = names.stream().map(Notice::measured).collect(Collectors.joining(","));
            if (wanted.contains(KeyEvent.PARTS_BY_KEY)) {
                say("subkeyspace", ofKey, event + "|" + all);
            }
            if (wanted.contains(KeyEvent.PARTS_BY_EVENT)) {
                say("subkeyevent", event, measured(ofKey) + "|" + all);
            }
            // A key with a line feed could not be told from one with another field.
            if (wanted.contains(KeyEvent.BY_PART) && ofKey.indexOf('\n') < 0) {
                names.forEach(name -> say("subkeyspaceitem", ofKey + "\n" + name, event));
            }
            if (wanted.contains(KeyEvent.PARTS_BY_EVENT_AND_KEY)) {
                say("subkeyspaceevent", event + "|" + ofKey, all);
            }
        }

        /** A name behind its length. */
        private static String measured(String name) {
            return name.length() + ":" + name;
        }

        void tell(KeyEvent kind, String event) {
            if (!wanted.contains(kind)) {
                return;
            }
            if (wanted.contains(KeyEvent.BY_KEY)) {
                say("keyspace", new String(key, ISO_8859_1), event);
            }
            if (wanted.contains(KeyEvent.BY_EVENT)) {
                say("keyevent", event, new String(key, ISO_8859_1));
            }
        }

        private void say(String kind, String subject, String content) {
            String channel = "__" + kind + "@" + database.index() + "__:" + subject;
            channels.accept(new Publication(
                    database.parent(), source, false, channel.getBytes(ISO_8859_1), content.getBytes(ISO_8859_1)));
        }
    }
}
