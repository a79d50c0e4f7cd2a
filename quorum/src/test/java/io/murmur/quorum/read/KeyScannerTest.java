package io.murmur.quorum.read;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncReply.Head;
import io.murmur.peer.SyncRequest.Heads;
import io.murmur.protocol.Failure;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests key listing with node 1 as the coordinator and nodes 1 to 3 as replicas. */
class KeyScannerTest {

    private static final int SLOT = ShardTestBench.KEY.slot();

    private final ShardTestBench bench = new ShardTestBench();
    private final List<KeysOutcome> outcomes = new ArrayList<>();

    private void list(Consistency level) {
        bench.shard.keys(
                new KeysCall("cache", SlotSet.range(SLOT, SLOT), null, 10, level, bench.nanos() + 1_000_000_000L, null),
                outcomes::add);
    }

    private List<NodeId> queriedNodes() {
        return bench.sent.stream()
                .filter(one -> one.message() instanceof Heads)
                .map(ShardTestBench.Sent::to)
                .toList();
    }

    private void replyWithPage(NodeId from, Head... heads) {
        reply(from, page(lastId(from), heads));
    }

    private static SyncReply page(long id, Head... heads) {
        return new SyncReply.HeadsReply(id, 1, SyncReply.Shard.ONLY, List.of(Optional.empty()), List.of(heads), false);
    }

    private void reject(NodeId from, Failure reason) {
        reply(from, new SyncReply.Refused(lastId(from), 1, reason));
    }

    private void reply(NodeId from, SyncReply reply) {
        bench.receive(from, reply);
    }

    private long lastId(NodeId node) {
        return bench.lastTo(node, Heads.class).id();
    }

    private static Head live(Key key, long version) {
        return new Head(key, new Version(version, SELF), Cell.NEVER, false);
    }

    private static Head tombstone(Key key, long version) {
        return new Head(key, new Version(version, SELF), 0, false);
    }

    private void assertListed(Key... keys) {
        assertThat(outcomes).containsExactly(new KeysOutcome.ListedKeys(Arrays.asList(keys), SlotSet.NONE, null));
    }

    private void assertFailed(Class<? extends Failure> kind) {
        assertThat(outcomes).hasSize(1);
        assertThat(((KeysOutcome.Failed) outcomes.get(0)).failure()).isInstanceOf(kind);
    }

    @Test
    void queriesAsManyReplicasAsLevelRequires() {
        list(Consistency.ONE);
        assertThat(queriedNodes()).containsExactly(SELF);

        bench.sent.clear();
        list(Consistency.QUORUM);
        assertThat(queriedNodes()).hasSize(2).contains(SELF);

        bench.sent.clear();
        list(Consistency.ALL);
        assertThat(queriedNodes()).containsExactlyInAnyOrder(SELF, SECOND, THIRD);
    }

    @Test
    void mergesPagesOfQuorum() {
        list(Consistency.QUORUM);

        replyWithPage(SELF, tombstone(ShardTestBench.KEY, 1));
        assertThat(outcomes).isEmpty();
        replyWithPage(queriedNodes().get(1), live(ShardTestBench.KEY, 2));

        assertListed(ShardTestBench.KEY);
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void hedgesUnresponsiveReplica() {
        list(Consistency.QUORUM);
        replyWithPage(SELF);

        bench.advance(Duration.ofMillis(300));
        assertThat(queriedNodes()).hasSize(3);
        replyWithPage(queriedNodes().get(2), live(ShardTestBench.KEY, 2));

        assertListed(ShardTestBench.KEY);
    }

    @Test
    void replacesRejectingReplica() {
        list(Consistency.QUORUM);
        replyWithPage(SELF);

        reject(queriedNodes().get(1), new Failure.StorageFailed("damaged", Failure.Effect.NONE));
        replyWithPage(queriedNodes().get(2), live(ShardTestBench.KEY, 2));

        assertListed(ShardTestBench.KEY);
    }

    @Test
    void retriesAfterStaleRingRejection() {
        list(Consistency.ALL);
        replyWithPage(SELF);
        reject(SECOND, new Failure.StaleRing(2, Failure.Effect.NONE));
        reject(THIRD, new Failure.StaleRing(2, Failure.Effect.NONE));
        bench.sent.clear();

        bench.advance(Duration.ofMillis(50));
        replyWithPage(SELF);
        replyWithPage(SECOND, live(ShardTestBench.KEY, 2));
        assertThat(outcomes).isEmpty();
        replyWithPage(THIRD);

        assertListed(ShardTestBench.KEY);
    }

    @Test
    void timesOutWithTooFewReplies() {
        list(Consistency.QUORUM);
        replyWithPage(SELF);

        bench.advance(Duration.ofSeconds(2));

        assertFailed(Failure.Timeout.class);
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void reportsStorageFailure() {
        list(Consistency.QUORUM);
        Failure damaged = new Failure.StorageFailed("damaged", Failure.Effect.NONE);
        replyWithPage(SELF);
        reject(queriedNodes().get(1), damaged);

        reject(queriedNodes().get(2), damaged);

        assertFailed(Failure.StorageFailed.class);
    }

    @Test
    void unavailableWithTooFewLiveReplicas() {
        bench.dead.addAll(List.of(SECOND, THIRD));

        list(Consistency.QUORUM);
        bench.advancePastGracePeriod();

        assertFailed(Failure.Unavailable.class);
        assertThat(queriedNodes()).isEmpty();
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void ignoresLateAndUnrelatedReplies() {
        list(Consistency.ONE);
        long id = lastId(SELF);
        replyWithPage(SELF);

        reply(SELF, page(id, live(ShardTestBench.KEY, 1)));
        bench.calls.receive(SECOND, new SyncReply.PushAck(17, 1));

        assertListed();
    }

    /** Starts a listing of all slots, and lets the replicas report that the first partition is empty. */
    private void listAllAfterEmptyPartition() {
        bench.shard.keys(
                new KeysCall("cache", SlotSet.ALL, null, 10, Consistency.ALL, bench.inFiveSeconds(), null),
                outcomes::add);
        List.of(SELF, SECOND, THIRD).forEach(this::replyWithPage);
    }

    private void replyAsShard(NodeId from, int index, int count) {
        SyncReply.Shard shard = new SyncReply.Shard(index, count);
        int covered = shard.select(bench.lastTo(from, Heads.class).partitions()).size();
        reply(
                from,
                new SyncReply.HeadsReply(
                        lastId(from), 1, shard, Collections.nCopies(covered, Optional.empty()), List.of(), false));
    }

    @Test
    void waitsForEachShardOfEachReplica() {
        listAllAfterEmptyPartition();
        replyAsShard(SELF, 0, 1);
        replyAsShard(SECOND, 0, 2);
        replyAsShard(SECOND, 1, 2);
        replyAsShard(THIRD, 0, 2);
        replyAsShard(THIRD, 0, 2);
        assertThat(outcomes).isEmpty();

        replyAsShard(THIRD, 1, 2);

        assertListed();
        assertThat(queriedNodes()).hasSize(6);
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void endsPageBeforeRequestThatIncludesDamagedPartition() {
        listAllAfterEmptyPartition();

        reject(SECOND, new Failure.StorageFailed("damaged", Failure.Effect.NONE));
        replyAsShard(SELF, 0, 1);
        replyAsShard(THIRD, 0, 1);

        SlotSet rest = SlotSet.ALL.from(Layouts.ring(3).slotsPerPartition());
        assertThat(outcomes).containsExactly(new KeysOutcome.ListedKeys(List.of(), rest, null));
    }

    @Test
    void listingOfPinnedKeysAlsoNeedsTheNextOwners() {
        bench.adopt(Layouts.moving(2, Layouts.members(5), Layouts.nodes(1, 2, 3), Layouts.nodes(3, 4, 5)));
        bench.shard.keys(
                KeysCall.ofPinned("cache", SlotSet.range(SLOT, SLOT), null, 10, bench.inFiveSeconds(), 1),
                outcomes::add);

        Layouts.nodes(1, 2, 4).forEach(this::replyWithPage);
        assertThat(outcomes).isEmpty();
        replyWithPage(Layouts.node(5));

        assertListed();
    }

    @Test
    void rejectsLevelAny() {
        list(Consistency.ANY);

        assertFailed(Failure.BadRequest.class);
    }

    @Test
    void reportsThatOldDeletionsMayBePurged() {
        bench.advance(Duration.ofHours(4));
        long threeHoursAgo = bench.clock().wallMillis() - Duration.ofHours(3).toMillis();

        changedSince(threeHoursAgo);
        assertThat(queriedNodes()).hasSize(2);
        assertThat(outcomes).isEmpty();

        changedSince(threeHoursAgo - Duration.ofMinutes(10).toMillis());
        assertListed(RangeTombstone.purgedTombstonesKey("cache"));
    }

    private void changedSince(long millis) {
        bench.shard.keys(
                new KeysCall(
                        "cache",
                        SlotSet.range(SLOT, SLOT),
                        null,
                        10,
                        Consistency.QUORUM,
                        bench.nanos() + 1_000_000_000L,
                        millis,
                        null,
                        KeyKind.ENTRY,
                        0,
                        WaitRecorder.NONE,
                        false),
                outcomes::add);
    }
}
