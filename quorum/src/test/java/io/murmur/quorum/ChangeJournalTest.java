package io.murmur.quorum;

import static io.murmur.quorum.Bench.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.kernel.data.ClearMark;
import io.murmur.kernel.data.Key;
import io.murmur.kernel.message.ChangePosition;
import io.murmur.kernel.message.ClientReply.ChangedKeys;
import io.murmur.kernel.message.TrackingMessage.Change;
import java.time.Duration;
import java.util.List;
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
        last = journal.since(last.journal(), last.number(), 10);
        return last;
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

        assertThat(journal.since(before.journal(), before.number(), 10).keys()).containsExactly(A, B);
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

        assertThat(journal.since(before.journal(), before.number(), 10).isWhole())
                .isFalse();
        assertThat(journal.since(before.journal(), before.number() + 1, 10).keys())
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

        assertThat(journal.since(last.journal(), end, 10).keys()).containsExactly(A);
    }

    /** What is not told yet has not been missed only up to when it was heard of. */
    @Test
    void nothingIsMissedThatWasWrittenWellBeforeTheFirstChangeThatIsNotTold() {
        change(A);
        long heardMillis = time.clock(0).wallMillis();
        change(B);
        time.pass(Duration.ofMinutes(30));
        journal.hearsAll();

        assertThat(journal.since(last.journal(), last.number(), 1).toldUntilMillis())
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
}
