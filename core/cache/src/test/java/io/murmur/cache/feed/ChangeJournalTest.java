package io.murmur.cache.feed;

import static io.murmur.quorum.Bench.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cache.feed.ReportedReads.Values;
import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply.ChangedKeys;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientRequest.GetChanges;
import io.murmur.protocol.feed.FollowerGroup;
import io.murmur.quorum.Bench;
import io.murmur.quorum.HandTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ChangeJournalTest {

    private static final Key A = Key.of("cache", "a");
    private static final Key B = Key.of("cache", "b");

    private final HandTime time = new HandTime();
    private final ChangeJournal journal = new ChangeJournal("cache", time.clock(0), new Random(1));
    private ChangedKeys last = new ChangedKeys(0, 0, 0, false, List.of());

    @BeforeEach
    void open() {
        assertThat(ask().journal()).as("not yet open").isZero();
        journal.open();
        assertThat(ask().isWhole()).isFalse();
        assertThat(ask().keys()).isEmpty();
    }

    /** As a follower goes on. */
    private ChangedKeys ask() {
        last = since(last.journal(), last.number(), 10);
        return last;
    }

    private static GetChanges question(long id, long number, int most) {
        return new GetChanges(1, 1, 1, "cache", id, number, most, GetChanges.ALL_SHARES, false);
    }

    private ChangedKeys since(long id, long number, int most) {
        return journal.answer(question(id, number, most), Values.NONE);
    }

    private void change(Key... keys) {
        for (Key key : keys) {
            journal.changed(List.of(new Change(key, Bench.version(1, SECOND))));
        }
    }

    @Test
    void aKeyIsToldOnceHoweverOftenItHasChangedAndAgainWhenItChangesLater() {
        change(A, B, A, A);
        assertThat(ask().keys()).containsExactly(A, B);
        assertThat(ask().keys()).isEmpty();

        change(A);
        assertThat(ask().keys()).containsExactly(A);
    }

    @Test
    void anotherFollowerIsToldOfWhatItDoesNotKnow() {
        ChangedKeys before = last;
        change(A);
        ask();
        change(B);

        assertThat(since(before.journal(), before.number(), 10).keys()).containsExactly(A, B);
    }

    @Test
    void expiriesAndClearsAreChanges() {
        journal.expired(List.of(A));
        journal.cleared("cache");

        assertThat(ask().keys()).first().isEqualTo(A);
        assertThat(last.keys()).last().matches(ClearMark::isKey);
    }

    @Test
    void whenChangesMayHaveBeenMissedItIsAnotherJournal() {
        change(A);
        long former = last.journal();

        journal.lost();

        assertThat(ask().isWhole()).isFalse();
        assertThat(last.journal()).isNotEqualTo(former);
        change(B);
        assertThat(ask().isWhole()).isTrue();
        assertThat(last.keys()).containsExactly(B);
    }

    @Test
    void whoIsTooFarBehindIsToldSo() {
        ChangedKeys before = last;
        for (int i = 0; i <= ChangeJournal.MOST_CHANGES; i++) {
            change(Key.of("cache", "key-" + i));
        }

        assertThat(since(before.journal(), before.number(), 10).isWhole()).isFalse();
        assertThat(since(before.journal(), before.number() + 1, 10).keys())
                .hasSize(10)
                .first()
                .isEqualTo(Key.of("cache", "key-1"));
    }

    /** The journal turns over twice, and the second time it forgets what nobody was told. */
    @Test
    void aKeyThatWasForgottenIsToldWhenItChangesAgain() {
        for (int i = 0; i < ChangeJournal.MOST_CHANGES; i++) {
            change(Key.of("cache", "told-" + i));
            assertThat(ask().keys()).containsExactly(Key.of("cache", "told-" + i));
        }
        change(A);
        for (int i = 0; i < ChangeJournal.MOST_CHANGES; i++) {
            change(Key.of("cache", "untold-" + i));
        }
        long end = last.number() + 1 + ChangeJournal.MOST_CHANGES;

        change(A);

        assertThat(since(last.journal(), end, 10).keys()).containsExactly(A);
    }

    /** What is not told yet has not been missed only up to when it was heard of. */
    @Test
    void nothingIsMissedThatWasWrittenWellBeforeTheFirstChangeThatIsNotTold() {
        change(A);
        long heardMillis = time.clock(0).wallMillis();
        change(B);
        time.pass(Duration.ofMinutes(30));
        journal.hearsAll();

        assertThat(since(last.journal(), last.number(), 1).toldUntilMillis())
                .isEqualTo(heardMillis - ChangePosition.LONGEST_WAY.toMillis());
        assertThat(ask().toldUntilMillis())
                .isEqualTo(time.clock(0).wallMillis() - ChangePosition.LONGEST_WAY.toMillis());

        long heardAllMillis = time.clock(0).wallMillis();
        time.pass(Duration.ofMinutes(30));
        assertThat(ask().toldUntilMillis())
                .as("while an owner is not heard of")
                .isEqualTo(heardAllMillis - ChangePosition.LONGEST_WAY.toMillis());
    }

    /** It reads the cache from then on, and what is in the journal already it would not be told of again. */
    @Test
    void whoGoesOnHereIsToldOfAKeyThatHadJustChangedWhenItChangesOnceMore() {
        journal.lost();
        change(A);
        assertThat(ask().isWhole()).isFalse();

        change(A);

        assertThat(ask().keys()).containsExactly(A);
    }

    @Test
    void aMemberIsToldOfTheKeysOfItsSharesAndOfClears() {
        assertThat(FollowerGroup.shareOf(A)).isNotEqualTo(FollowerGroup.shareOf(B));
        change(A, B);
        journal.cleared("cache");
        GetChanges asked = new GetChanges(
                1, 1, 1, "cache", last.journal(), last.number(), 10, 1 << FollowerGroup.shareOf(B), false);
        ChangedKeys told = journal.answer(asked, Values.NONE);
        assertThat(told.keys()).hasSize(2).startsWith(B).last().matches(ClearMark::isKey);
        assertThat(told.number()).isEqualTo(last.number() + 3);
    }

    @Test
    void anAnswerEndsWhenItsValuesFillIt() {
        change(A, B);
        Cell.Live large = new Cell.Live(Bench.version(1, SECOND), Cell.NEVER, new byte[1 << 20]);
        Optional<Value> value = Optional.of(new Value(large, large.version(), 2));
        ChangedKeys told = journal.answer(question(last.journal(), last.number(), 10), key -> value);
        assertThat(told.keys()).containsExactly(A);
        assertThat(told.values()).containsExactly(value);
        assertThat(since(told.journal(), told.number(), 10).keys()).containsExactly(B);
    }

    @Test
    void onlyTheKeysOfOneAnswerCountAsRecentAndOnlyForASecond() {
        GetChanges ofOne = question(last.journal(), last.number(), 1);
        GetChanges ofTen = question(last.journal(), last.number(), 10);
        assertThat(journal.recentKeysFor(ofTen)).isZero();
        change(A);
        assertThat(journal.recentKeysFor(ofOne)).isOne();

        time.pass(ChangeTracker.SETTLING);
        change(B);

        assertThat(journal.recentKeysFor(ofOne)).isZero();
        assertThat(journal.recentKeysFor(ofTen)).isEqualTo(2);
    }
}
