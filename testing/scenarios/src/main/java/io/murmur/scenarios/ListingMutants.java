package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onSent;

import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.spi.Storage.KeySetDigest;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Mutants of key listings and key counts. */
final class ListingMutants {

    /** Key listings query only one replica. */
    static final Mutant LIST_KEYS_FROM_ONE_REPLICA = new Mutant(Scenario.CLUSTER, new Mutation() {
        @Override
        Consistency mutateListingLevel(Consistency level) {
            return Consistency.ONE;
        }
    });

    /** Replicas report a value to a key listing without saying that it has tags. */
    static final Mutant LIST_INVALIDATED_VALUES = new Mutant(
            "InvalidatedKeyListingTest#mutantListsTheAbsentKey",
            onSent(SyncReply.HeadsReply.class, page -> untagged(page)));

    /** Replicas are taken to agree if they have the same number of keys, even if the keys differ. */
    static final Mutant COMPARE_ONLY_KEY_COUNTS = new Mutant(
            "KeyCountsAndPatternsTest#countsKeysThatEachReplicaHasOnlyPartly",
            onSent(
                    Message.class,
                    message -> withCounts(message, live -> live.map(keys -> new KeySetDigest(keys.count(), 0)))));

    /** Replicas keep counting values that have expired. */
    static final Mutant COUNT_EXPIRED_KEYS = new Mutant(
            "KeyCountsAndPatternsTest#omitsValuesThatExpiredSinceTheLastCount",
            onSent(
                    SyncRequest.CountKeys.class,
                    m -> new SyncRequest.CountKeys(
                            m.id(),
                            m.epoch(),
                            m.deadlineNanos(),
                            m.partitions(),
                            m.cache(),
                            m.firstSlot(),
                            m.lastSlot(),
                            0)));

    /** A partition with tagged values counts as empty instead of being listed. */
    static final Mutant SKIP_UNCOUNTED_PARTITIONS = new Mutant(
            "InvalidatedKeyListingTest#countsOnlyTheKeyThatHasAValue",
            onSent(
                    Message.class,
                    message -> withCounts(message, live -> live.or(() -> Optional.of(new KeySetDigest(0, 0))))));

    /** A page that ends at a key which does not match the pattern is reported as the last one. */
    static final Mutant END_LISTING_AT_UNMATCHED_KEY = new Mutant(
            "KeyCountsAndPatternsTest#findsMatchesBehindManyOtherEntries",
            onSent(
                    SyncReply.HeadsReply.class,
                    page -> page.more() && page.heads().getLast().version().equals(Version.ZERO)
                            ? new SyncReply.HeadsReply(
                                    page.id(), page.epoch(), page.shard(), page.cleared(), page.heads(), false)
                            : page));

    /** A replica that has run out of time reports the remaining partitions as listed. */
    static final Mutant SKIP_UNSCANNED_PARTITIONS = new Mutant(
            "KeyCountsAndPatternsTest#continuesWhereSlowReplicaStopped",
            onSent(
                    Message.class,
                    message -> withCleared(
                            message,
                            cleared -> Stream.concat(cleared.stream(), Stream.generate(Optional::<Version>empty))
                                    .limit(Slots.COUNT)
                                    .toList())));

    /** A replica that lists several partitions reports the clear of the first one for all of them. */
    static final Mutant REPORT_FIRST_PARTITIONS_CLEAR = new Mutant(
            "KeyCountsAndPatternsTest#appliesEachClearToItsPartition",
            onSent(
                    Message.class,
                    message ->
                            withCleared(message, cleared -> Collections.nCopies(cleared.size(), cleared.getFirst()))));

    /** A replica that counts several partitions checks the epoch of only the first one. */
    static final Mutant CHECK_FIRST_PARTITIONS_EPOCH =
            new Mutant("KeyCountsAndPatternsTest#rejectsRequestIfAnyPartitionHasMoved", new Mutation() {
                @Override
                SyncRequest mutateSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
                    Ring ring = environment.ring().get();
                    return request instanceof SyncRequest.CountKeys m && m.epoch() == ring.ownershipEpoch(m.partition())
                            ? new SyncRequest.CountKeys(
                                    m.id(),
                                    ring.ownershipEpoch(m.partitions()),
                                    m.deadlineNanos(),
                                    m.partitions(),
                                    m.cache(),
                                    m.firstSlot(),
                                    m.lastSlot(),
                                    m.wallMillis())
                            : request;
                }
            });

    private ListingMutants() {}

    /** Changes the clear versions of the partitions, if the message lists keys. */
    private static Message withCleared(Message message, UnaryOperator<List<Optional<Version>>> change) {
        return message instanceof SyncReply.HeadsReply page
                ? new SyncReply.HeadsReply(
                        page.id(), page.epoch(), page.shard(), change.apply(page.cleared()), page.heads(), page.more())
                : message;
    }

    /** Changes the count of each partition, if the message reports such counts. */
    private static Message withCounts(Message message, UnaryOperator<Optional<KeySetDigest>> change) {
        return message instanceof SyncReply.KeysCounted reply
                ? new SyncReply.KeysCounted(
                        reply.id(),
                        reply.epoch(),
                        reply.shard(),
                        reply.live().stream().map(change).toList())
                : message;
    }

    private static SyncReply untagged(SyncReply.HeadsReply page) {
        List<SyncReply.Head> heads = page.heads().stream()
                .map(head -> new SyncReply.Head(head.key(), head.version(), head.liveUntilMillis(), false))
                .toList();
        return new SyncReply.HeadsReply(page.id(), page.epoch(), page.shard(), page.cleared(), heads, page.more());
    }
}
