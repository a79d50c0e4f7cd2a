package io.murmur.quorum.replica;

import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.AppliedOperation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Stores the recent proposals of a shard, in limited memory. The oldest proposals are discarded first. A retry of their
 * operations then has an unknown outcome. Not thread-safe.
 *
 * <p>Proposals are numbered in order of arrival, and packed into a ring buffer, because objects would live just long
 * enough for the garbage collector to copy them. The proposals of a hash bucket form a chain, latest first.
 */
final class ProposalHistory {

    /** The capacity while no proposal has operation ids. Only their own coordinators then ask about proposals. */
    static final int CAPACITY_WITHOUT_IDS = 1 << 13;

    /** The capacity for proposals whose operations a client may retry, or that may be in doubt after a conflict. */
    static final int MAX_CAPACITY = 1 << 16;

    /** Age beyond which a proposal is unlikely to be in doubt, because its operations have timed out. */
    static final long MAX_DOUBT_MILLIS = 10_000;

    private static final int MIN_CAPACITY = 1 << 6;
    private static final int OPERATION_OVERHEAD_BYTES = 128;

    /** The proposal number that means "none". */
    private static final long NONE = 0;

    // The offsets of the fields in a record. A version takes three longs.
    private static final int KEY_HASH = 0;
    private static final int PREVIOUS = 1;
    /** The highest timestamp in the rest of the chain, including this record. Lets a search stop early. */
    private static final int MAX_TIMESTAMP = 2;

    private static final int FLAGS = 3;
    private static final int VERSION = 4;
    private static final int PARENT = 7;

    /** The id of a proposal's only operation, if that operation has an empty result, as a put does. */
    private static final int ONLY_ID = 10;

    private static final int FIELDS = 13;

    private static final long IS_ACCEPTED = 1;
    private static final long HAS_PARENT = 2;
    private static final long HAS_ONLY_ID = 4;

    private final long maxBytes;
    private long[] records = new long[MIN_CAPACITY * FIELDS];
    private List<List<AppliedOperation>> operations = new ArrayList<>(Collections.nCopies(MIN_CAPACITY, List.of()));
    /**
     * Two entries for each hash bucket: the number of its latest proposal, and its highest timestamp. Adding a new version
     * thus reads no old record. There are as many buckets as records.
     */
    private long[] buckets = new long[2 * MIN_CAPACITY];

    private int capacity = MIN_CAPACITY;
    private long oldest = NONE + 1;
    private long next = oldest;
    private long bytes;

    /** The value of {@link #next} at the latest conflict. */
    private long lastConflict = NONE;

    /** The number of the latest proposal with operation ids. */
    private long lastWithIds = NONE;

    /** Creates a history whose recorded operations take at most about {@code maxBytes} of heap. */
    ProposalHistory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Records that coordinators compete for a key, so that some of the retained proposals may be in doubt. */
    void recordConflict() {
        lastConflict = next;
    }

    /** Returns whether the proposal with this version is known, and this replica accepted it. */
    boolean isAccepted(Key key, Version version) {
        long number = find(KeyHash.of(key), version);
        return number != NONE && (field(number, FLAGS) & IS_ACCEPTED) != 0;
    }

    /** Returns a key's newest {@code limit} proposals with at least the given timestamp, newest first. */
    NavigableMap<Version, AncestryLink> since(Key key, long minTimestamp, int limit) {
        NavigableMap<Version, AncestryLink> found = new TreeMap<>(Comparator.reverseOrder());
        long hash = KeyHash.of(key);
        long lowest = minTimestamp;
        for (long number = head(hash, lowest); reaches(number, lowest); number = field(number, PREVIOUS)) {
            if (field(number, KEY_HASH) == hash && field(number, VERSION) >= lowest) {
                AncestryLink link = link(number);
                found.put(link.version(), link);
                if (found.size() > limit) {
                    lowest = found.pollLastEntry().getKey().timestamp();
                }
            }
        }
        return found;
    }

    /** Records a proposal. A proposal that was accepted earlier remains accepted. */
    void add(Key key, AncestryLink link, boolean isAccepted) {
        long hash = KeyHash.of(key);
        long number = find(hash, link.version());
        if (number == NONE) {
            number = append(hash, link);
        }
        records[index(number) * FIELDS + FLAGS] |= isAccepted ? IS_ACCEPTED : 0;
        recordOperations(number, link.operations());
        while (bytes > maxBytes) {
            discardOldest();
        }
    }

    private long find(long hash, Version version) {
        long timestamp = version.timestamp();
        for (long number = head(hash, timestamp); reaches(number, timestamp); number = field(number, PREVIOUS)) {
            if (field(number, VERSION) == timestamp
                    && field(number, KEY_HASH) == hash
                    && version(number, VERSION).equals(version)) {
                return number;
            }
        }
        return NONE;
    }

    /**
     * Returns the number of a bucket's latest proposal, or {@link #NONE} if all its proposals are below this timestamp.
     */
    private long head(long hash, long timestamp) {
        int bucket = 2 * index(hash);
        return buckets[bucket + 1] >= timestamp ? buckets[bucket] : NONE;
    }

    /** Returns whether the chain that starts at a proposal may contain this timestamp or a higher one. */
    private boolean reaches(long number, long timestamp) {
        return number >= oldest && field(number, MAX_TIMESTAMP) >= timestamp;
    }

    private long append(long hash, AncestryLink link) {
        Invariants.check(link.isValid(), "cell %s has the parent %s", link.version(), link.parent());
        if (next - oldest == capacity) {
            boolean mayBeInDoubt = lastConflict >= oldest
                    && link.version().wallMillis() - version(oldest, VERSION).wallMillis() < MAX_DOUBT_MILLIS;
            if (capacity < (lastWithIds >= oldest || mayBeInDoubt ? MAX_CAPACITY : CAPACITY_WITHOUT_IDS)) {
                grow();
            } else {
                discardOldest();
            }
        }
        int at = index(next) * FIELDS;
        records[at + KEY_HASH] = hash;
        records[at + FLAGS] = link.parent() == null ? 0 : HAS_PARENT;
        write(at + VERSION, link.version());
        write(at + PARENT, link.parent() == null ? Version.ZERO : link.parent());
        chain(next);
        return next++;
    }

    private void chain(long number) {
        int at = index(number) * FIELDS;
        int bucket = 2 * index(records[at + KEY_HASH]);
        records[at + PREVIOUS] = buckets[bucket];
        records[at + MAX_TIMESTAMP] = Math.max(buckets[bucket + 1], records[at + VERSION]);
        buckets[bucket] = number;
        buckets[bucket + 1] = records[at + MAX_TIMESTAMP];
    }

    private void grow() {
        long[] oldRecords = records;
        List<List<AppliedOperation>> oldOperations = operations;
        capacity *= 2;
        buckets = new long[2 * capacity];
        records = new long[capacity * FIELDS];
        operations = new ArrayList<>(Collections.nCopies(capacity, List.of()));
        for (long number = oldest; number < next; number++) {
            int oldIndex = index(number) % oldOperations.size();
            System.arraycopy(oldRecords, oldIndex * FIELDS, records, index(number) * FIELDS, FIELDS);
            operations.set(index(number), oldOperations.get(oldIndex));
            chain(number);
        }
    }

    private void discardOldest() {
        setOperations(oldest++, List.of());
    }

    private void recordOperations(long number, List<AppliedOperation> applied) {
        if (applied.isEmpty()) {
            return;
        }
        lastWithIds = Math.max(lastWithIds, number);
        AppliedOperation first = applied.getFirst();
        if (applied.size() == 1 && first.hasFullResult() && first.value() == null) {
            int at = index(number) * FIELDS;
            records[at + FLAGS] |= HAS_ONLY_ID;
            write(at + ONLY_ID, first.name());
        } else {
            setOperations(number, applied);
        }
    }

    private void setOperations(long number, List<AppliedOperation> applied) {
        if (!applied.isEmpty() || (bytes > 0 && !operations.get(index(number)).isEmpty())) {
            bytes += weightBytes(applied) - weightBytes(operations.set(index(number), applied));
        }
    }

    private static long weightBytes(List<AppliedOperation> applied) {
        long weight = 0;
        for (AppliedOperation operation : applied) {
            weight += OPERATION_OVERHEAD_BYTES + operation.resultBytes();
        }
        return weight;
    }

    private AncestryLink link(long number) {
        Version parent = (field(number, FLAGS) & HAS_PARENT) == 0 ? null : version(number, PARENT);
        List<AppliedOperation> applied = (field(number, FLAGS) & HAS_ONLY_ID) == 0
                ? operations.get(index(number))
                : List.of(new AppliedOperation(version(number, ONLY_ID), true, null));
        return new AncestryLink(version(number, VERSION), parent, applied);
    }

    private Version version(long number, int field) {
        return new Version(field(number, field), new NodeId(field(number, field + 1), field(number, field + 2)));
    }

    private void write(int at, Version version) {
        records[at] = version.timestamp();
        records[at + 1] = version.node().high();
        records[at + 2] = version.node().low();
    }

    private long field(long number, int field) {
        return records[index(number) * FIELDS + field];
    }

    /** Maps a proposal's number to its record, or a key's hash to its bucket. */
    private int index(long numberOrHash) {
        return (int) numberOrHash & (capacity - 1);
    }
}
