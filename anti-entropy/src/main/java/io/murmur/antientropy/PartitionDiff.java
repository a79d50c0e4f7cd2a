package io.murmur.antientropy;

import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncReply.KeyDigest;
import io.murmur.cluster.message.SyncReply.SlotDigest;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.ClearMark;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Difference between one other owner and this node, found and mended (Dynamo section 4.7). In one of two manners: whoever <i>catches up</i> takes
 * everything the source held when it was asked; <i>owners</i> give and take, so that both are equal after. What the source is told later it is
 * not asked for: by then this node is told, too.
 *
 * <p>The slots' digests say which slots differ ({@link PartitionDiffPlan}), the leaves' which leaves, and of these the fingerprints are compared,
 * key by key; or all is copied, page by page, where next to nothing is held here. Nothing is kept of how far it got: a session that broke off
 * begins anew, and the digests tell what it has left to do.
 *
 * <p><b>What the owners have forgotten.</b> A node that catches up may hold cells from when it was an owner before, or from before a file
 * was damaged. Since then they may have been deleted, and the deletion forgotten by all owners (invariant 5). So what it holds, and the
 * source does not, and is older than the source's purge boundary, is buried, if the source is an owner of its cache; and that is looked for
 * wherever such old cells are held at all. After that, the source's purge boundary holds here too. If the source's purge boundary has risen by the end,
 * all is looked at once more.
 */
final class PartitionDiff {

    private final SyncContext context;
    private final Part part;
    private final Manner manner;
    private final PartitionDiffSource source;
    private final PartitionDiffReplica replica;
    private final CellTransfer transfer;
    private final SyncCounters counters;
    private final Consumer<End> then;
    private final Deque<PartitionDiffPlan.Step> plan = new ArrayDeque<>();

    private boolean ended;
    private long purgeBoundaryMillis;
    private boolean areClearsEqual;

    /**
     * What it is about.
     *
     * @param since the epoch in which the partition became as it is
     * @param leastReplicas of caches with at least so many replicas
     */
    record Part(int partition, long since, int firstSlot, int lastSlot, int leastReplicas) {}

    enum Manner {
        CATCH_UP,
        BECOME_EQUAL
    }

    sealed interface End {
        /**
         * What the source has is held here, durably; and the other way around, if that was wanted.
         *
         * @param purgeBoundaryMillis the source's purge boundary, by which this node's cells may be judged as well
         */
        record Whole(long purgeBoundaryMillis) implements End {}

        record SourceFailed(String why) implements End {}

        /** This node's storage cannot go on. */
        record SelfFailed(String detail) implements End {}
    }

    /**
     * @param patience how often the source has failed before
     * @param then called once, unless cancelled
     */
    PartitionDiff(
            SyncContext context,
            Part part,
            Manner manner,
            NodeId source,
            int patience,
            SyncCounters counters,
            Consumer<End> then) {
        this.context = context;
        this.part = part;
        this.manner = manner;
        this.counters = counters;
        this.then = then;
        this.source =
                new PartitionDiffSource(context, source, patience, counters, why -> end(new End.SourceFailed(why)));
        this.replica = new PartitionDiffReplica(
                context,
                part,
                manner == Manner.CATCH_UP ? context.catchUpIntake() : context.intake(),
                counters,
                this::isWanted,
                why -> end(new End.SelfFailed(why)));
        this.transfer = new CellTransfer(context, part, this.source, counters, replica);
    }

    void begin() {
        OwnReplica own = context.environment().replica();
        boolean isDamaged = manner == Manner.CATCH_UP && own.isDamaged(part.firstSlot(), part.lastSlot());
        SlotSummaries summaries = isDamaged ? context.scannedSummaries() : context.summaries();
        summaries.of(part.firstSlot(), part.lastSlot(), part.leastReplicas(), this::isWanted, summary -> {
            if (isWanted()) {
                switch (summary) {
                    case SlotSummaries.Summary.Are are -> askForDigests(are.digests());
                    case SlotSummaries.Summary.Unwanted ignored -> throw new IllegalStateException("it is wanted");
                    case SlotSummaries.Summary.Refused refused ->
                        replica.refused(refused.fault(), refused.detail(), this::begin);
                }
            }
        });
    }

    void cancel() {
        ended = true;
        source.cancel();
    }

    private boolean isWanted() {
        return !ended;
    }

    // ---- what to do

    private void askForDigests(List<SlotDigest> own) {
        digestsOfSource(theirs -> {
            if (theirs.digests().size() != own.size()) {
                source.misanswered(theirs.digests().size() + " slots of " + own.size());
                return;
            }
            purgeBoundaryMillis = theirs.purgeBoundaryMillis();
            // The marks are in the first slot.
            boolean mayDifferInClears = !areClearsEqual
                    && !own.get(0).equals(theirs.digests().get(0))
                    && !context.replicas().cachesWith(part.leastReplicas()).isEmpty();
            takeOnPromises(theirs.timestamp(), mayDifferInClears ? this::agreeOnClears : () -> compare(own, theirs));
        });
    }

    /** What is cleared comes first, and then all is compared anew: so nothing travels that would be hidden, and no digest counts it. */
    private void agreeOnClears() {
        List<Key> marks = context.replicas().cachesWith(part.leastReplicas()).stream()
                .map(cache -> ClearMark.key(cache, part.firstSlot(), part.lastSlot()))
                .sorted()
                .toList();
        source.ask(
                (long) WireBytes.OF_A_SLOT_DIGEST * marks.size(),
                (id, deadlineNanos) -> new SyncRequest.Cells(id, part.since(), deadlineNanos, part.partition(), marks),
                SyncReply.Entries.class,
                page -> agreeOnClears(page.entries().stream()
                        .filter(entry -> marks.contains(entry.key()))
                        .toList()));
    }

    private void agreeOnClears(List<Entry> theirs) {
        TreeMap<Key, Digest> ours = new TreeMap<>();
        replica.scan(
                part.firstSlot(),
                part.firstSlot(),
                null,
                entry -> {
                    if (ClearMark.isKey(entry.key())) {
                        ours.put(entry.key(), Digest.of(entry.cell()));
                    }
                    return true;
                },
                () -> {
                    Difference difference = Difference.of(
                            theirs.stream()
                                    .map(entry -> new KeyDigest(entry.key(), Digest.of(entry.cell())))
                                    .toList(),
                            ours);
                    List<Entry> newHere = theirs.stream()
                            .filter(entry -> difference.lesserHere().contains(entry.key()))
                            .toList();
                    Runnable done = () -> {
                        areClearsEqual = true;
                        begin();
                    };
                    replica.take(newHere, () -> {
                        switch (manner) {
                            case CATCH_UP -> bury(difference.onlyHere(), ours, done);
                            case BECOME_EQUAL -> transfer.push(difference.lesserThere(), done);
                        }
                    });
                },
                () -> agreeOnClears(theirs));
    }

    private void compare(List<SlotDigest> own, SyncReply.SlotDigestsAre theirs) {
        switch (manner) {
            case CATCH_UP ->
                lookForOld(own, suspect -> {
                    plan.addAll(PartitionDiffPlan.toCatchUp(part.firstSlot(), own, theirs.digests(), suspect));
                    if (plan.isEmpty()) {
                        end(new End.Whole(purgeBoundaryMillis));
                    } else {
                        step();
                    }
                });
            case BECOME_EQUAL -> {
                plan.addAll(PartitionDiffPlan.toBeEqual(part.firstSlot(), own, theirs.digests()));
                step();
            }
        }
    }

    /**
     * The source refuses by now whoever goes by a ring in which this node was no owner. So whatever it has promised to them, this node goes by as
     * well before it counts as one that has caught up. And by whatever it has promised itself: of a key that held as much, and has
     * lost it, it does not remember.
     */
    private void takeOnPromises(long theirs, Runnable then) {
        long own = context.environment().replica().promises().timestamp();
        long timestamp = Long.compareUnsigned(own, theirs) > 0 ? own : theirs;
        if (manner == Manner.BECOME_EQUAL || timestamp == 0) {
            then.run();
            return;
        }
        context.environment()
                .replica()
                .promises()
                .raiseFloor(part.firstSlot(), part.lastSlot(), timestamp, isDurable -> {
                    if (isWanted()) {
                        if (isDurable) {
                            then.run();
                        } else {
                            replica.refused(
                                    StorageFault.OVERLOADED, "no promise is taken", () -> takeOnPromises(theirs, then));
                        }
                    }
                });
    }

    private void digestsOfSource(Consumer<SyncReply.SlotDigestsAre> use) {
        source.ask(
                (long) WireBytes.OF_A_SLOT_DIGEST * (part.lastSlot() - part.firstSlot() + 1),
                (id, deadlineNanos) -> new SyncRequest.SlotDigests(
                        id, part.since(), deadlineNanos, part.partition(), part.leastReplicas()),
                SyncReply.SlotDigestsAre.class,
                use);
    }

    /** In which slots cells are held that the source would have forgotten if they were dead. */
    private void lookForOld(List<SlotDigest> own, Consumer<BitSet> use) {
        BitSet suspect = new BitSet();
        if (purgeBoundaryMillis <= PurgeBoundaries.NONE || own.stream().allMatch(SlotDigest.EMPTY::equals)) {
            use.accept(suspect);
            return;
        }
        replica.scan(
                part.firstSlot(),
                part.lastSlot(),
                null,
                entry -> {
                    if (PurgeBoundaries.isOlder(entry.cell(), purgeBoundaryMillis)) {
                        suspect.set(entry.key().slot());
                    }
                    return true;
                },
                () -> use.accept(suspect),
                () -> lookForOld(own, use));
    }

    private void step() {
        switch (plan.pollFirst()) {
            case null -> finish();
            case PartitionDiffPlan.Step.Copy run -> copy(run, null);
            case PartitionDiffPlan.Step.Compare one -> compareLeaves(one);
        }
    }

    private void finish() {
        if (manner == Manner.BECOME_EQUAL) {
            end(new End.Whole(purgeBoundaryMillis));
            return;
        }
        digestsOfSource(theirs -> {
            if (theirs.purgeBoundaryMillis() > purgeBoundaryMillis) {
                begin();
            } else {
                end(new End.Whole(purgeBoundaryMillis));
            }
        });
    }

    // ---- whole slots

    private void copy(PartitionDiffPlan.Step.Copy run, @Nullable Key after) {
        int pageBytes = context.settings().pageBytes();
        source.ask(
                pageBytes,
                (id, deadlineNanos) -> new SyncRequest.Page(
                        id,
                        part.since(),
                        deadlineNanos,
                        part.partition(),
                        part.leastReplicas(),
                        run.firstSlot(),
                        run.lastSlot(),
                        after,
                        pageBytes),
                SyncReply.Entries.class,
                page -> {
                    List<Entry> entries = page.entries();
                    Stream<Key> keys = entries.stream().map(Entry::key);
                    if (!source.isInOrder(
                            keys, run.firstSlot(), run.lastSlot(), after, page.more() && entries.isEmpty())) {
                        return;
                    }
                    replica.take(entries, () -> {
                        if (page.more()) {
                            copy(run, entries.get(entries.size() - 1).key());
                        } else {
                            step();
                        }
                    });
                });
    }

    // ---- single cells

    /** Which leaves of a slot to look into. */
    private record Leaf(int slot, int bits, BitSet wanted) {
        boolean has(Key key) {
            return bits == 0 || wanted.get(Leaves.of(key, bits));
        }
    }

    private void compareLeaves(PartitionDiffPlan.Step.Compare one) {
        if (one.leafBits() == 0) {
            compare(new Leaf(one.slot(), 0, new BitSet()), null);
            return;
        }
        int leaves = 1 << one.leafBits();
        source.ask(
                (long) WireBytes.OF_A_SLOT_DIGEST * leaves,
                (id, deadlineNanos) -> new SyncRequest.LeafDigests(
                        id,
                        part.since(),
                        deadlineNanos,
                        part.partition(),
                        part.leastReplicas(),
                        one.slot(),
                        one.leafBits()),
                SyncReply.LeafDigestsAre.class,
                theirs -> {
                    if (theirs.digests().size() == leaves) {
                        compareLeaves(one, theirs.digests());
                    } else {
                        source.misanswered(theirs.digests().size() + " leaves of " + leaves);
                    }
                });
    }

    private void compareLeaves(PartitionDiffPlan.Step.Compare one, List<SlotDigest> theirs) {
        LeafSums ours = new LeafSums(one.leafBits());
        replica.scan(
                one.slot(),
                one.slot(),
                null,
                entry -> {
                    ours.add(entry);
                    return true;
                },
                () -> {
                    BitSet different = ours.differentFrom(theirs);
                    if (different.isEmpty()) {
                        step();
                    } else {
                        compare(new Leaf(one.slot(), one.leafBits(), different), null);
                    }
                },
                () -> compareLeaves(one, theirs));
    }

    private void compare(Leaf leaf, @Nullable Key after) {
        source.ask(
                context.settings().pageBytes(),
                (id, deadlineNanos) -> new SyncRequest.SlotVersions(
                        id,
                        part.since(),
                        deadlineNanos,
                        part.partition(),
                        part.leastReplicas(),
                        leaf.slot(),
                        leaf.bits(),
                        leaf.wanted().stream().boxed().toList(),
                        after),
                SyncReply.SlotVersionsAre.class,
                page -> {
                    List<KeyDigest> theirs = page.keys();
                    Stream<Key> keys = theirs.stream().map(KeyDigest::key);
                    if (source.isInOrder(keys, leaf.slot(), leaf.slot(), after, page.more() && theirs.isEmpty())) {
                        Key upTo = page.more() ? theirs.get(theirs.size() - 1).key() : null;
                        compare(leaf, after, upTo, theirs);
                    }
                });
    }

    /** Goes through the same keys here: those behind one, up to another, or to the slot's end. */
    private void compare(Leaf leaf, @Nullable Key after, @Nullable Key upTo, List<KeyDigest> theirs) {
        TreeMap<Key, Digest> ours = new TreeMap<>();
        replica.scan(
                leaf.slot(),
                leaf.slot(),
                after,
                entry -> {
                    boolean isWithin = upTo == null || entry.key().compareTo(upTo) <= 0;
                    if (isWithin && leaf.has(entry.key())) {
                        ours.put(entry.key(), Digest.of(entry.cell()));
                    }
                    return isWithin;
                },
                () -> mend(leaf, upTo, theirs, ours),
                () -> compare(leaf, after, upTo, theirs));
    }

    private void mend(Leaf leaf, @Nullable Key upTo, List<KeyDigest> theirs, TreeMap<Key, Digest> ours) {
        Difference difference = Difference.of(theirs, ours);
        Runnable next = () -> {
            if (upTo == null) {
                step();
            } else {
                compare(leaf, upTo);
            }
        };
        transfer.pull(difference.lesserHere(), () -> {
            switch (manner) {
                case CATCH_UP -> bury(difference.onlyHere(), ours, next);
                case BECOME_EQUAL -> transfer.push(difference.lesserThere(), next);
            }
        });
    }

    /** What is held only here, and would have been there when all owners had everything that was written before the purge boundary, is dead. */
    private void bury(List<Key> onlyHere, TreeMap<Key, Digest> ours, Runnable done) {
        List<Entry> dead = onlyHere.stream()
                .filter(key -> Objects.requireNonNull(ours.get(key)).version().wallMillis() < purgeBoundaryMillis)
                .map(key -> new Entry(key, PurgeBoundaries.tombstone(purgeBoundaryMillis)))
                .toList();
        if (dead.isEmpty()) {
            done.run();
        } else {
            counters.buried(dead.size());
            replica.take(dead, done);
        }
    }

    private void end(End how) {
        if (!ended) {
            ended = true;
            then.accept(how);
        }
    }
}
