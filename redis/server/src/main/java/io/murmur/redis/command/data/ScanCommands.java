package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPositions;
import io.murmur.redis.value.ValueType;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Implements SCAN, KEYS, DBSIZE, RANDOMKEY, FLUSHDB and FLUSHALL. On any node, these commands cover the whole cluster.
 * Reads use the connection's read level. A cluster client sends SCAN, KEYS and DBSIZE to every master, so for such a
 * client they cover only the {@linkplain ClientSession#visibleSlots slots of this node}.
 *
 * <p>SCAN visits slots, and the keys within each slot, in order. It returns every key that exists throughout the scan,
 * possibly more than once. KEYS and DBSIZE scan slot ranges concurrently ({@link FullKeyScan}) and buffer only a few
 * pages.
 */
public final class ScanCommands implements CommandGroup {

    private static final int DEFAULT_COUNT = 10;
    /** The upper limit for the COUNT option. */
    private static final int MAX_COUNT = 10_000;

    /** The upper limit for COUNT with the TYPE option, which requires reading the values. */
    private static final int MAX_COUNT_WITH_TYPE = 1000;

    private static final int MAX_KEY_BYTES = 1 << 20;
    /** SCAN replies after examining this many slot ranges, even if it found no keys. */
    private static final int MAX_RANGES = 256;

    /**
     * After this many sequential round trips, SCAN replies at the end of a partition, where any node can resume it.
     * Concurrent requests reach {@link #MAX_RANGES} in the same number of round trips.
     */
    private static final int MAX_ROUND_TRIPS = 20;

    private static final int MAX_CONCURRENCY = 16;
    /** The minimum number of keys to request, so that small slots are returned whole. */
    private static final int MIN_PAGE_SIZE = 64;

    /** Limits concurrent reads, because values may be large. */
    private static final int READ_BATCH_SIZE = 16;

    private static final long MAX_KEYS_REPLY_BYTES = 16 << 20;

    private final Keyspace keyspace;
    private final Databases databases;
    private final RandomGenerator random;
    private final ScanCursorCache cursorCache = new ScanCursorCache();

    /**
     * Creates the commands.
     *
     * @param random must be thread-safe
     */
    public ScanCommands(Keyspace keyspace, Databases databases, RandomGenerator random) {
        this.keyspace = keyspace;
        this.databases = databases;
        this.random = random;
    }

    @Override
    public List<Command> commands() {
        KeyPositions none = KeyPositions.NONE;
        return List.of(
                Command.reading("scan", -2, none, "2.8.0", "Iterates over all keys.", this::scan),
                Command.reading("clusterscan", -2, none, "9.1.0", "Iterates over all keys.", this::scanCluster),
                Command.reading("keys", 2, none, "1.0.0", "Returns all keys that match a pattern.", this::keys),
                Command.reading("dbsize", 1, none, "1.0.0", "Counts all keys.", this::count)
                        .with(Flag.FAST),
                Command.reading("randomkey", 1, none, "1.0.0", "Returns a random key.", this::randomKey),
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
        scan(
                call,
                KeyScanCursor.parse(call.request().argument(1)),
                call.session().visibleSlots(),
                cursor -> Long.toString(cursor.number()));
    }

    /** Handles Valkey's CLUSTERSCAN. It covers all slots from any node, also for cluster clients. */
    private void scanCluster(CommandCall call) {
        scan(call, KeyScanCursor.parseTagged(call.request().argument(1)), slot -> true, KeyScanCursor::tagged);
    }

    private void scan(
            CommandCall call, KeyScanCursor from, IntPredicate slots, Function<KeyScanCursor, String> formatter) {
        CommandRequest request = call.request();
        KeyScanCursor cursor = from;
        Scan scan = new Scan(call, slots, formatter);
        for (int index = 2; index < request.size(); index += 2) {
            if (index + 1 == request.size()) {
                throw CommandException.syntax();
            } else if (request.is(index, "SLOT") && request.name().equals("clusterscan")) {
                cursor = inSlot(request.integer(index + 1), cursor);
                scan.lastSlot = cursor.slot();
            } else if (request.is(index, "COUNT")) {
                long count = request.integer(index + 1);
                if (count < 1) {
                    throw CommandException.syntax();
                }
                scan.count = (int) Math.min(count, MAX_COUNT);
            } else if (request.is(index, "MATCH")) {
                scan.pattern = CommandRequest.glob(request.argument(index + 1)).pattern();
            } else if (request.is(index, "TYPE")) {
                scan.type = request.text(index + 1);
            } else {
                throw CommandException.syntax();
            }
        }
        if (scan.type != null) {
            scan.count = Math.min(scan.count, MAX_COUNT_WITH_TYPE);
        }
        Key resumeKey = cursorCache.find(cursor, call.cache().name());
        if (cursor.hash() == 0 || resumeKey != null) {
            scan.listFrom(cursor.slot(), resumeKey);
        } else {
            find(call, cursor, null, scan);
        }
    }

    private static KeyScanCursor inSlot(long slot, KeyScanCursor cursor) {
        check(slot >= 0 && slot < Slots.COUNT, "ERR Invalid or out of range slot");
        if (!cursor.equals(KeyScanCursor.ZERO) && cursor.slot() != slot) {
            throw new CommandException("ERR the cursor belongs to slot " + cursor.slot() + ", but SLOT is " + slot);
        }
        return cursor.equals(KeyScanCursor.ZERO) ? new KeyScanCursor((int) slot, 0) : cursor;
    }

    /**
     * Searches the slot for the key that a cursor refers to, and resumes there. Restarts the slot if the key was
     * deleted.
     */
    private void find(CommandCall call, KeyScanCursor cursor, @Nullable Key after, Scan scan) {
        int slot = cursor.slot();
        keyspace.list(call, slot, slot, after, MAX_COUNT, null, page -> {
            for (Key key : page.keys()) {
                if (cursor.resumesAfter(key)) {
                    scan.listFrom(slot, key);
                    return;
                }
            }
            if (page.last() == null) {
                scan.listFrom(slot, null);
            } else {
                find(call, cursor, page.last(), scan);
            }
        });
    }

    /** The state of one SCAN command. */
    private final class Scan {
        private final List<byte[]> found = new ArrayList<>();
        private int count = DEFAULT_COUNT;
        private @Nullable String type;
        private byte @Nullable [] pattern;
        private long bytes;
        private int ranges;
        private int roundTrips;
        private int lastSlot = Slots.COUNT - 1;
        private final FullKeyScan.FirstReply reply;
        private final IntPredicate slots;
        private final Function<KeyScanCursor, String> formatter;

        /**
         * Creates a scan.
         *
         * @param slots selects the slots to list, in whole partitions
         * @param formatter formats the cursor for the reply
         */
        Scan(CommandCall call, IntPredicate slots, Function<KeyScanCursor, String> formatter) {
            this.reply = new FullKeyScan.FirstReply(call);
            this.slots = slots;
            this.formatter = formatter;
        }

        /** The result of listing one slot range. */
        private static final class RangeResult {
            final int lastSlot;
            Keyspace.@Nullable KeyspacePage listed;

            RangeResult(int lastSlot) {
                this.lastSlot = lastSlot;
            }
        }

        void listFrom(int slot, @Nullable Key after) {
            listFrom(slot, after, 1);
        }

        /**
         * Lists several slot ranges concurrently and processes the results in slot order. If they do not fill the
         * reply, continues with twice the concurrency, up to a limit.
         */
        private void listFrom(int slot, @Nullable Key after, int concurrency) {
            List<RangeResult> batch = new ArrayList<>();
            for (int first = slot; first <= lastSlot && batch.size() < Math.min(concurrency, MAX_RANGES - ranges); ) {
                RangeResult range = new RangeResult(Math.min(lastSlot, keyspace.lastSlotOfPartition(first)));
                batch.add(range);
                first = range.lastSlot + 1;
            }
            roundTrips++;
            int[] pending = {batch.size()};
            int first = slot;
            Key resumeAfter = after;
            for (RangeResult range : batch) {
                Consumer<Keyspace.KeyspacePage> onListed = listed -> {
                    range.listed = listed;
                    if (--pending[0] == 0 && !reply.isSent()) {
                        collect(batch);
                    }
                };
                if (slots.test(first)) {
                    int limit = Math.max(count, MIN_PAGE_SIZE);
                    keyspace.list(reply.subRequest(), first, range.lastSlot, resumeAfter, limit, pattern, onListed);
                } else {
                    onListed.accept(new Keyspace.KeyspacePage(List.of(), null));
                }
                first = range.lastSlot + 1;
                resumeAfter = null;
            }
        }

        private void collect(List<RangeResult> batch) {
            for (RangeResult range : batch) {
                ranges++;
                Keyspace.KeyspacePage listed = range.listed;
                if (listed == null) {
                    throw new IllegalStateException("a slot range has no result yet");
                }
                for (Key key : listed.keys()) {
                    collect(key);
                }
                Key last = listed.last();
                if (last != null) {
                    continueOrReply(listed.keys(), last);
                    return;
                }
                if (isPageFull()) {
                    reply(resumeAfter(range.lastSlot));
                    return;
                }
            }
            int seen = batch.get(batch.size() - 1).lastSlot;
            if (seen == lastSlot || roundTrips >= MAX_ROUND_TRIPS) {
                reply(resumeAfter(seen));
            } else {
                listFrom(seen + 1, null, Math.min(MAX_CONCURRENCY, batch.size() * 2));
            }
        }

        private KeyScanCursor resumeAfter(int slot) {
            return slot == lastSlot ? KeyScanCursor.ZERO : KeyScanCursor.at(slot + 1);
        }

        /**
         * Continues the scan or replies. The cursor refers to a live key if possible, so that another node can find it.
         */
        private void continueOrReply(List<Key> keys, Key last) {
            if (isPageFull()) {
                Key key = keys.isEmpty() ? last : keys.get(keys.size() - 1);
                KeyScanCursor cursor = KeyScanCursor.after(key);
                cursorCache.put(cursor, key);
                reply(cursor);
            } else {
                listFrom(last.slot(), last, 1);
            }
        }

        private void collect(Key key) {
            bytes += key.bytes().length;
            found.add(key.bytes());
        }

        private boolean isPageFull() {
            return found.size() >= count || bytes >= MAX_KEY_BYTES || ranges >= MAX_RANGES;
        }

        private void reply(KeyScanCursor cursor) {
            if (type == null) {
                reply(cursor, found);
            } else {
                filterByType(cursor, type, 0, new ArrayList<>());
            }
        }

        /**
         * Reads the keys in batches, and replies with those of the requested type.
         *
         * @param from the index of the first unread key
         * @param typed the matching keys found so far
         */
        private void filterByType(KeyScanCursor cursor, String wanted, int from, List<byte[]> typed) {
            List<byte[]> nextKeys = found.subList(from, Math.min(from + READ_BATCH_SIZE, found.size()));
            if (nextKeys.isEmpty()) {
                reply(cursor, typed);
                return;
            }
            boolean[] isOfType = new boolean[nextKeys.size()];
            int[] pending = {nextKeys.size()};
            for (int i = 0; i < nextKeys.size(); i++) {
                int index = i;
                keyspace.get(reply.subRequest(), nextKeys.get(index), value -> {
                    isOfType[index] = ValueType.name(value).equalsIgnoreCase(wanted);
                    if (--pending[0] > 0 || reply.isSent()) {
                        return;
                    }
                    for (int each = 0; each < isOfType.length; each++) {
                        if (isOfType[each]) {
                            typed.add(nextKeys.get(each));
                        }
                    }
                    filterByType(cursor, wanted, from + isOfType.length, typed);
                });
            }
        }

        private void reply(KeyScanCursor cursor, List<byte[]> keys) {
            reply.send(Reply.array(
                    new Reply.Bulk(formatter.apply(cursor).getBytes(ISO_8859_1)),
                    Reply.arrayOf(keys, Reply.Bulk::new)));
        }
    }

    // ---- KEYS, DBSIZE, FLUSHDB and FLUSHALL

    private void keys(CommandCall call) {
        byte[] pattern = CommandRequest.glob(call.request().argument(1)).pattern();
        List<Reply> found = new ArrayList<>();
        long[] bytes = {0};
        FullKeyScan.FirstReply reply = new FullKeyScan.FirstReply(call);
        Consumer<List<Key>> onPage = keys -> {
            for (Key key : keys) {
                found.add(new Reply.Bulk(key.bytes()));
                bytes[0] += key.bytes().length;
            }
            if (bytes[0] > MAX_KEYS_REPLY_BYTES) {
                reply.send(Reply.error("ERR KEYS matched more than " + MAX_KEYS_REPLY_BYTES
                        + " bytes of keys; use SCAN or a more specific pattern"));
            }
        };
        new FullKeyScan(keyspace, call.session().visibleSlots(), reply)
                .list(pattern, onPage, () -> reply.send(new Reply.Array(found)));
    }

    private void count(CommandCall call) {
        FullKeyScan.FirstReply reply = new FullKeyScan.FirstReply(call);
        new FullKeyScan(keyspace, call.session().visibleSlots(), reply).count(count -> reply.send(Reply.number(count)));
    }

    private void flush(CommandCall call, List<CacheSettings> caches) {
        CommandRequest request = call.request();
        if (request.size() > 2 || (request.size() == 2 && !request.is(1, "ASYNC") && !request.is(1, "SYNC"))) {
            throw CommandException.syntax();
        }
        clear(call, caches.iterator());
    }

    private void clear(CommandCall call, Iterator<CacheSettings> caches) {
        if (caches.hasNext()) {
            keyspace.clear(call.child(caches.next(), call::reply), () -> clear(call, caches));
        } else {
            call.reply(Reply.OK);
        }
    }

    // ---- RANDOMKEY

    /**
     * Scans from a random slot, wrapping around, and picks one of the first keys found. Favours keys after empty slots.
     */
    private void randomKey(CommandCall call) {
        randomKey(call, call.random(random).nextInt(Slots.COUNT), 0, 1);
    }

    private void randomKey(CommandCall call, int slot, int slotsScanned, int concurrency) {
        if (slotsScanned > Slots.COUNT) {
            call.reply(Reply.NIL);
            return;
        }
        List<Key> found = new ArrayList<>();
        int[] pending = {concurrency};
        FullKeyScan.FirstReply reply = new FullKeyScan.FirstReply(call);
        List<int[]> ranges = new ArrayList<>();
        int first = slot;
        int slotCount = 0;
        for (int i = 0; i < concurrency; i++) {
            int last = keyspace.lastSlotOfPartition(first);
            ranges.add(new int[] {first, last});
            slotCount += last - first + 1;
            first = (last + 1) % Slots.COUNT;
        }
        int next = first;
        int soFar = slotsScanned + slotCount;
        for (int[] range : ranges) {
            nextKeys(reply.subRequest(), range[0], range[1], null, keys -> {
                found.addAll(keys);
                if (--pending[0] > 0 || reply.isSent()) {
                    return;
                }
                if (found.isEmpty()) {
                    randomKey(call, next, soFar, Math.min(MAX_CONCURRENCY, concurrency * 2));
                } else {
                    call.reply(new Reply.Bulk(
                            found.get(call.random(random).nextInt(found.size())).bytes()));
                }
            });
        }
    }

    /** Lists pages until one contains keys or the slot range is exhausted. */
    private void nextKeys(CommandCall call, int first, int last, @Nullable Key after, Consumer<List<Key>> callback) {
        keyspace.list(call, first, last, after, MAX_COUNT, null, listed -> {
            Key resumeAfter = listed.last();
            if (listed.keys().isEmpty() && resumeAfter != null) {
                nextKeys(call, resumeAfter.slot(), last, resumeAfter, callback);
            } else {
                callback.accept(listed.keys());
            }
        });
    }
}
