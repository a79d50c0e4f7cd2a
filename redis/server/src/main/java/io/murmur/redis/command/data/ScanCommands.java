package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Glob;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.ValueType;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * SCAN, KEYS, DBSIZE, RANDOMKEY, FLUSHALL: all keys of the cluster, whatever node is asked, as reads at the connection's level see them.
 *
 * <p>A SCAN goes through the slots in order, and through the keys of a slot in order, so a key that is there all the time is met; a key may
 * be met twice. The other commands go through all slots at once ({@link Walk}), and hold no more than a few pages.
 */
public final class ScanCommands implements CommandGroup {

    private static final int USUAL_COUNT = 10;
    /** More are not answered at once, whatever COUNT says. */
    private static final int MAX_COUNT = 10_000;

    /** The same where a type is wanted: then the values are read. */
    private static final int MAX_TYPED = 1000;

    private static final int MAX_KEY_BYTES = 1 << 20;
    /** As many parts of the ring are looked at before an answer, be it without keys. */
    private static final int MAX_PARTS = 256;

    private static final int MAX_SIDE_BY_SIDE = 16;
    /** At least so many are asked for at a time: small slots are answered as a whole. */
    private static final int MIN_PAGE = 64;

    /** Values that are read at the same time: each may be long. */
    private static final int READ_AT_ONCE = 16;

    private static final int PAGE = 256;

    private static final long MAX_BYTES_OF_KEYS = 16 << 20;

    private final Keyspace keyspace;
    private final Databases databases;
    private final RandomGenerator random;
    private final Bookmarks bookmarks = new Bookmarks();

    /**
     * @param random for any thread
     */
    public ScanCommands(Keyspace keyspace, Databases databases, RandomGenerator random) {
        this.keyspace = keyspace;
        this.databases = databases;
        this.random = random;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.GENERIC;
    }

    @Override
    public List<Command> commands() {
        KeyPlaces none = KeyPlaces.NONE;
        return List.of(
                Command.reading("scan", -2, none, "2.8.0", "Goes through all keys.", this::scan),
                Command.reading("clusterscan", -2, none, "9.1.0", "Goes through all keys.", this::scanCluster),
                Command.reading("keys", 2, none, "1.0.0", "Returns all keys that match a pattern.", this::keys),
                Command.reading("dbsize", 1, none, "1.0.0", "Counts all keys.", this::count)
                        .with(Flag.FAST),
                Command.reading("randomkey", 1, none, "1.0.0", "Returns some key.", this::randomKey),
                Command.writing(
                        "flushall",
                        -1,
                        none,
                        "1.0.0",
                        "Deletes all keys in all databases of the connection's cache.",
                        call -> flush(call, databases.allWritable(call))),
                Command.writing(
                        "flushdb",
                        -1,
                        none,
                        "1.0.0",
                        "Deletes all keys of the selected database.",
                        call -> flush(call, List.of(call.cache()))));
    }

    // ---- SCAN

    private void scan(CommandCall call) {
        scan(call, Cursor.parse(call.request().word(1)), cursor -> Long.toString(cursor.number()));
    }

    /** CLUSTERSCAN of Valkey: every node goes through all slots in either form. */
    private void scanCluster(CommandCall call) {
        scan(call, Cursor.parseTagged(call.request().word(1)), Cursor::tagged);
    }

    private void scan(CommandCall call, Cursor from, Function<Cursor, String> form) {
        CommandRequest request = call.request();
        Cursor cursor = from;
        Scan scan = new Scan(call, form);
        for (int place = 2; place < request.size(); place += 2) {
            if (place + 1 == request.size()) {
                throw CommandRefusal.syntax();
            } else if (request.is(place, "SLOT") && request.name().equals("clusterscan")) {
                cursor = inSlot(request.integer(place + 1), cursor);
                scan.lastSlot = cursor.slot();
            } else if (request.is(place, "COUNT")) {
                long count = request.integer(place + 1);
                if (count < 1) {
                    throw CommandRefusal.syntax();
                }
                scan.count = (int) Math.min(count, MAX_COUNT);
            } else if (request.is(place, "MATCH")) {
                scan.glob = new Glob(request.word(place + 1));
            } else if (request.is(place, "TYPE")) {
                scan.type = request.text(place + 1);
            } else {
                throw CommandRefusal.syntax();
            }
        }
        if (scan.type != null) {
            scan.count = Math.min(scan.count, MAX_TYPED);
        }
        Key bookmark = bookmarks.find(cursor, call.cache().name());
        if (cursor.hash() == 0 || bookmark != null) {
            scan.go(cursor.slot(), bookmark);
        } else {
            find(call, cursor, null, scan);
        }
    }

    private static Cursor inSlot(long slot, Cursor cursor) {
        if (slot < 0 || slot >= Slots.COUNT) {
            throw new CommandRefusal("ERR Invalid or out of range slot");
        }
        if (!cursor.equals(Cursor.ZERO) && cursor.slot() != slot) {
            throw new CommandRefusal("ERR the cursor is of slot " + cursor.slot() + ", and SLOT says " + slot);
        }
        return cursor.equals(Cursor.ZERO) ? new Cursor((int) slot, 0) : cursor;
    }

    /** Looks for the key of a cursor that another node gave out. If it is there no more, the slot is begun anew. */
    private void find(CommandCall call, Cursor cursor, @Nullable Key after, Scan scan) {
        int slot = cursor.slot();
        keyspace.list(call, slot, slot, after, MAX_COUNT, page -> {
            for (Key key : page.keys()) {
                if (cursor.isBehind(key)) {
                    scan.go(slot, key);
                    return;
                }
            }
            if (page.last() == null) {
                scan.go(slot, null);
            } else {
                find(call, cursor, page.last(), scan);
            }
        });
    }

    /** One call of a SCAN. */
    private final class Scan {
        private final List<byte[]> found = new ArrayList<>();
        private int count = USUAL_COUNT;
        private @Nullable String type;
        private @Nullable Glob glob;
        private int seen;
        private long bytes;
        private int parts;
        private int lastSlot = Slots.COUNT - 1;
        private final Walk.Once answer;
        private final Function<Cursor, String> form;

        /** @param form how its client writes cursors */
        Scan(CommandCall call, Function<Cursor, String> form) {
            this.answer = new Walk.Once(call);
            this.form = form;
        }

        /** What one part of the ring has brought. */
        private static final class Part {
            final int lastSlot;
            Keyspace.@Nullable Listed listed;

            Part(int lastSlot) {
                this.lastSlot = lastSlot;
            }
        }

        void go(int slot, @Nullable Key after) {
            go(slot, after, 1);
        }

        /**
         * Looks at some parts side by side, one at first and more as long as there is little in them, and takes what they brought in order.
         */
        private void go(int slot, @Nullable Key after, int sideBySide) {
            List<Part> wave = new ArrayList<>();
            for (int first = slot; first <= lastSlot && wave.size() < sideBySide; ) {
                Part part = new Part(Math.min(lastSlot, keyspace.lastListedWith(first)));
                wave.add(part);
                first = part.lastSlot + 1;
            }
            parts += wave.size();
            int[] missing = {wave.size()};
            int first = slot;
            Key behind = after;
            for (Part part : wave) {
                keyspace.list(answer.part(), first, part.lastSlot, behind, Math.max(count, MIN_PAGE), listed -> {
                    part.listed = listed;
                    if (--missing[0] == 0 && !answer.isGiven()) {
                        take(wave);
                    }
                });
                first = part.lastSlot + 1;
                behind = null;
            }
        }

        private void take(List<Part> wave) {
            for (Part part : wave) {
                Keyspace.Listed listed = part.listed;
                if (listed == null) {
                    throw new IllegalStateException("not all have answered");
                }
                for (Key key : listed.keys()) {
                    take(key);
                }
                Key last = listed.last();
                if (last != null) {
                    goOnOrAnswer(listed.keys(), last);
                    return;
                }
                if (isEnough()) {
                    answer(behind(part.lastSlot));
                    return;
                }
            }
            int seen = wave.get(wave.size() - 1).lastSlot;
            if (seen == lastSlot || isEnough()) {
                answer(behind(seen));
            } else {
                go(seen + 1, null, Math.min(MAX_SIDE_BY_SIDE, wave.size() * 2));
            }
        }

        private Cursor behind(int slot) {
            return slot == lastSlot ? Cursor.ZERO : Cursor.at(slot + 1);
        }

        /** A cursor is for a key that is there, if there is one: another node finds that again. */
        private void goOnOrAnswer(List<Key> keys, Key last) {
            if (isEnough()) {
                Key key = keys.isEmpty() ? last : keys.get(keys.size() - 1);
                Cursor cursor = Cursor.behind(key);
                bookmarks.put(cursor, key);
                answer(cursor);
            } else {
                go(last.slot(), last, 1);
            }
        }

        private void take(Key key) {
            seen++;
            bytes += key.bytes().length;
            if (glob == null || glob.matches(key.bytes())) {
                found.add(key.bytes());
            }
        }

        private boolean isEnough() {
            return seen >= count || bytes >= MAX_KEY_BYTES || parts >= MAX_PARTS;
        }

        private void answer(Cursor cursor) {
            if (type == null) {
                answer(cursor, found);
            } else {
                answerTyped(cursor, type, 0, new ArrayList<>());
            }
        }

        /**
         * Reads what the keys hold, some at a time, and answers those of the wanted type.
         *
         * @param from the keys before this place have been read
         * @param typed those of them that are of the type
         */
        private void answerTyped(Cursor cursor, String wanted, int from, List<byte[]> typed) {
            List<byte[]> some = found.subList(from, Math.min(from + READ_AT_ONCE, found.size()));
            if (some.isEmpty()) {
                answer(cursor, typed);
                return;
            }
            boolean[] isOfType = new boolean[some.size()];
            int[] missing = {some.size()};
            for (int i = 0; i < some.size(); i++) {
                int place = i;
                keyspace.get(answer.part(), some.get(place), value -> {
                    isOfType[place] = ValueType.name(value).equalsIgnoreCase(wanted);
                    if (--missing[0] > 0 || answer.isGiven()) {
                        return;
                    }
                    for (int each = 0; each < isOfType.length; each++) {
                        if (isOfType[each]) {
                            typed.add(some.get(each));
                        }
                    }
                    answerTyped(cursor, wanted, from + isOfType.length, typed);
                });
            }
        }

        private void answer(Cursor cursor, List<byte[]> keys) {
            answer.give(new Reply.Items(List.of(
                    new Reply.Bulk(form.apply(cursor).getBytes(ISO_8859_1)),
                    new Reply.Items(keys.stream().map(Reply.Bulk::new).toList()))));
        }
    }

    // ---- all at once

    private void keys(CommandCall call) {
        Glob glob = new Glob(call.request().word(1));
        List<Reply> found = new ArrayList<>();
        long[] bytes = {0};
        Walk[] walk = new Walk[1];
        walk[0] = new Walk(
                keyspace,
                call,
                PAGE,
                (keys, next) -> {
                    for (Key key : keys) {
                        if (glob.matches(key.bytes())) {
                            found.add(new Reply.Bulk(key.bytes()));
                            bytes[0] += key.bytes().length;
                        }
                    }
                    if (bytes[0] > MAX_BYTES_OF_KEYS) {
                        walk[0].answer()
                                .give(Reply.error("ERR KEYS finds more than " + MAX_BYTES_OF_KEYS
                                        + " bytes of keys; use SCAN, or a pattern that fewer match"));
                    }
                    next.run();
                },
                () -> walk[0].answer().give(new Reply.Items(found)));
        walk[0].begin();
    }

    private void count(CommandCall call) {
        long[] count = {0};
        new Walk(
                        keyspace,
                        call,
                        PAGE,
                        (keys, next) -> {
                            count[0] += keys.size();
                            next.run();
                        },
                        () -> call.answer(Reply.number(count[0])))
                .begin();
    }

    private void flush(CommandCall call, List<CacheSettings> caches) {
        CommandRequest request = call.request();
        if (request.size() > 2 || (request.size() == 2 && !request.is(1, "ASYNC") && !request.is(1, "SYNC"))) {
            throw CommandRefusal.syntax();
        }
        clear(call, caches.iterator());
    }

    private void clear(CommandCall call, Iterator<CacheSettings> caches) {
        if (caches.hasNext()) {
            keyspace.clear(call.part(caches.next(), call::answer), () -> clear(call, caches));
        } else {
            call.answer(Reply.OK);
        }
    }

    // ---- RANDOMKEY

    /** From a slot by chance on, round once: one of the first keys that are met. Keys behind a long gap are met more often. */
    private void randomKey(CommandCall call) {
        randomKey(call, random.nextInt(Slots.COUNT), 0, 1);
    }

    private void randomKey(CommandCall call, int slot, int passed, int sideBySide) {
        if (passed > Slots.COUNT) {
            call.answer(Reply.NIL);
            return;
        }
        List<Key> found = new ArrayList<>();
        int[] missing = {sideBySide};
        Walk.Once answer = new Walk.Once(call);
        List<int[]> parts = new ArrayList<>();
        int first = slot;
        int looked = 0;
        for (int i = 0; i < sideBySide; i++) {
            int last = keyspace.lastListedWith(first);
            parts.add(new int[] {first, last});
            looked += last - first + 1;
            first = (last + 1) % Slots.COUNT;
        }
        int next = first;
        int soFar = passed + looked;
        for (int[] part : parts) {
            some(answer.part(), part[0], part[1], null, keys -> {
                found.addAll(keys);
                if (--missing[0] > 0 || answer.isGiven()) {
                    return;
                }
                if (found.isEmpty()) {
                    randomKey(call, next, soFar, Math.min(MAX_SIDE_BY_SIDE, sideBySide * 2));
                } else {
                    call.answer(new Reply.Bulk(
                            found.get(random.nextInt(found.size())).bytes()));
                }
            });
        }
    }

    /** Lists until there are keys, or are none. */
    private void some(CommandCall call, int first, int last, @Nullable Key after, Consumer<List<Key>> then) {
        keyspace.list(call, first, last, after, MAX_COUNT, listed -> {
            Key behind = listed.last();
            if (listed.keys().isEmpty() && behind != null) {
                some(call, behind.slot(), last, behind, then);
            } else {
                then.accept(listed.keys());
            }
        });
    }
}
