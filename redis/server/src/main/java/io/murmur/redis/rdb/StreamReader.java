package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * Decodes one RDB stream. It consists of nodes, which are listpacks of entries, followed by the counters and the consumer
 * groups. Not thread-safe.
 */
final class StreamReader {

    /** The flag of an entry that was deleted but is still in its node. */
    private static final int DELETED = 1;

    /** The flag of an entry that omits its field names, because they are those in the node's header. */
    private static final int SHARED_NAMES = 2;

    /** The consumer that receives the pending entries that Redis' {@code XNACK} has left without an owner. */
    private static final byte[] NO_OWNER = ConsumerGroup.RELEASED.getBytes(StandardCharsets.US_ASCII);

    private final RdbReader in;
    private final int type;

    private long length;
    private StreamId oldestId = StreamId.MIN;
    private StreamId newestId = StreamId.MIN;

    /** Creates a reader for a stream whose type byte has been consumed. */
    StreamReader(RdbReader in, int type) {
        this.in = in;
        this.type = type;
    }

    /** Reads the stream, and returns its last or only part. Earlier parts have only entries. */
    RedisValue.Stream read(ValueSplitter splitter) throws IOException {
        List<StreamEntry> entries = new ArrayList<>();
        for (long left = in.readLength(); left > 0; left--) {
            splitter.splitIfFull(
                    entries,
                    part -> new RedisValue.Stream(part, new StreamHistory(newestId, StreamId.MIN, length), List.of()));
            entries.addAll(readNode());
        }
        StreamHistory history = readHistory();
        List<RedisValue.Group> groups = new ArrayList<>();
        for (long left = in.readLength(); left > 0; left--) {
            groups.add(readGroup(history));
        }
        if (type >= RdbType.STREAM_4) {
            new RdbSkipper(in).idempotentProducers();
        }
        return new RedisValue.Stream(entries, history, groups);
    }

    /** Reads the entries of the next node. Their IDs are stored as offsets from the node's ID. */
    private List<StreamEntry> readNode() throws IOException {

        byte[] key = in.readString();
        check(key.length == StreamId.BYTES);
        StreamId base = StreamId.of(key);
        ElementCollector elements = new ElementCollector();
        Listpack.read(in.readString(), elements);
        Iterator<byte[]> node = elements.elements().iterator();
        long liveCount = number(node);
        next(node); // The number of deleted entries.
        List<byte[]> names = strings(node, number(node));
        check(number(node) == 0);
        List<StreamEntry> entries = new ArrayList<>();
        while (node.hasNext()) {
            long flags = number(node);
            StreamId id = new StreamId(base.millis() + number(node), base.sequence() + number(node));
            List<byte[]> fields =
                    (flags & SHARED_NAMES) == 0 ? strings(node, 2 * number(node)) : withNames(node, names);
            next(node); // The entry's element count, for reading backwards.
            if ((flags & DELETED) == 0) {
                check(id.isAfter(newestId) && !fields.isEmpty());
                oldestId = length++ == 0 ? id : oldestId;
                newestId = id;
                entries.add(new StreamEntry(id, fields));
            }
        }
        check(entries.size() == liveCount);
        return entries;
    }

    private List<byte[]> withNames(Iterator<byte[]> node, List<byte[]> names) throws DumpException {
        List<byte[]> fields = new ArrayList<>(2 * names.size());
        for (byte[] name : names) {
            // Murmur stores the names with each entry.
            in.countBytes(name.length);
            fields.add(name);
            fields.add(next(node));
        }
        return fields;
    }

    private StreamHistory readHistory() throws IOException {
        check(in.readLength() == length);
        StreamId lastId = readId();
        check(!newestId.isAfter(lastId));
        if (type == RdbType.STREAM) {
            return new StreamHistory(lastId, StreamId.MIN, length);
        }
        readId(); // The oldest ID.
        return new StreamHistory(lastId, readId(), in.readUnsigned());
    }

    private RedisValue.Group readGroup(StreamHistory history) throws IOException {
        byte[] name = in.readString();
        StreamId lastDelivered = readId();
        long entriesRead =
                type == RdbType.STREAM ? history.entriesAddedUpTo(lastDelivered, oldestId, length) : in.readUnsigned();
        Map<StreamId, PendingEntry> unassigned = new HashMap<>();
        for (long left = in.readLength(); left > 0; left--) {
            StreamId id = StreamId.of(in.readBytes(StreamId.BYTES));
            check(unassigned.put(id, new PendingEntry(id, NO_OWNER, in.readNumber(Long.BYTES), in.readUnsigned()))
                    == null);
        }
        List<GroupConsumer> consumers = new ArrayList<>();
        List<PendingEntry> pending = new ArrayList<>();
        for (long left = in.readLength(); left > 0; left--) {
            byte[] consumer = in.readString();
            long seenMillis = in.readNumber(Long.BYTES);
            long activeMillis = type >= RdbType.STREAM_3 ? in.readNumber(Long.BYTES) : seenMillis;
            consumers.add(new GroupConsumer(consumer, seenMillis, activeMillis));
            pending.addAll(readOwned(consumer, unassigned));
        }
        if (type >= RdbType.STREAM_5) {
            long rank = 0;
            for (PendingEntry released : readOwned(NO_OWNER, unassigned)) {
                pending.add(new PendingEntry(released.id(), NO_OWNER, rank++, released.deliveryCount()));
            }
        }
        check(unassigned.isEmpty());
        // Murmur stores the group's name with each consumer and pending entry.
        in.countBytes((long) name.length * (consumers.size() + pending.size()));
        pending.sort(Comparator.comparing(PendingEntry::id));
        return new RedisValue.Group(name, lastDelivered, entriesRead, consumers, pending).normalized();
    }

    /** Reads the IDs that a consumer owns, and takes their entries from {@code unassigned}. */
    private List<PendingEntry> readOwned(byte[] consumer, Map<StreamId, PendingEntry> unassigned) throws IOException {
        List<PendingEntry> owned = new ArrayList<>();
        for (long left = in.readLength(); left > 0; left--) {
            PendingEntry entry = unassigned.remove(StreamId.of(in.readBytes(StreamId.BYTES)));
            if (entry == null) {
                throw DumpException.corrupt();
            }
            in.countBytes(consumer.length);
            owned.add(new PendingEntry(entry.id(), consumer, entry.deliveredMillis(), entry.deliveryCount()));
        }
        return owned;
    }

    private StreamId readId() throws IOException {
        return new StreamId(in.readUnsigned(), in.readUnsigned());
    }

    private static List<byte[]> strings(Iterator<byte[]> node, long count) throws DumpException {
        List<byte[]> strings = new ArrayList<>();
        while (strings.size() < count) {
            strings.add(next(node));
        }
        return strings;
    }

    private static long number(Iterator<byte[]> node) throws DumpException {
        return ValueReader.number(next(node));
    }

    private static byte[] next(Iterator<byte[]> node) throws DumpException {
        check(node.hasNext());
        return node.next();
    }
}
