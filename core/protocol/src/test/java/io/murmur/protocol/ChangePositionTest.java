package io.murmur.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.protocol.ChangePosition.Restart;
import io.murmur.protocol.ChangePosition.Step;
import io.murmur.protocol.ClientReply.ChangedKeys;
import io.murmur.protocol.ClientReply.Keys;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangePositionTest {

    private static final Key KEY = Key.of("sessions", "a key");
    private static final Key CLEARED = ClearMark.key("sessions", 0, 99);
    private static final ChangePosition READING = new ChangePosition(7, 40, 5_000, Keys.NO_SLOT, null, 0);
    private static final ChangedKeys OTHER_JOURNAL = new ChangedKeys(8, 3, 9_000, false, List.of());

    private static ClientRequest next(ChangePosition position) {
        return position.request(1, 1, 1, "sessions", 10, ClientRequest.GetChanges.ALL_SHARES);
    }

    private static ClientRequest lookingThroughSince(long millis) {
        return new ClientRequest.GetKeys(1, 1, 1, "sessions", 0, null, 10, Level.QUORUM, millis);
    }

    @Test
    void whoBeginsNowIsToldOfWhatChangesFromThenOn() {
        Step step = ChangePosition.NOW.take(OTHER_JOURNAL);

        assertThat(step).isEqualTo(new Step(null, List.of(), new ChangePosition(8, 3, 9_000, Keys.NO_SLOT, null, 0)));
        assertThat(next(step.next()))
                .isEqualTo(new ClientRequest.GetChanges(
                        1, 1, 1, "sessions", 8, 3, 10, ClientRequest.GetChanges.ALL_SHARES, false));
    }

    @Test
    void whoBeginsAtTheStartLooksThroughAllKeysAndThenReadsWhatHasChangedMeanwhile() {
        Step start = ChangePosition.START.take(OTHER_JOURNAL);
        assertThat(start.restart()).isEqualTo(Restart.NEW);
        assertThat(next(start.next())).isEqualTo(lookingThroughSince(0));

        Step middle = start.next().take(new Keys(List.of(KEY), 64, KEY));
        assertThat(middle.keys()).containsExactly(KEY);
        Step end = middle.next().take(new Keys(List.of(), Keys.NO_SLOT, null));

        assertThat(next(end.next()))
                .isEqualTo(new ClientRequest.GetChanges(
                        1, 1, 1, "sessions", 8, 3, 10, ClientRequest.GetChanges.ALL_SHARES, false));
    }

    @Test
    void aNodeThatHasJustBegunIsAskedAgain() {
        ChangedKeys begins = new ChangedKeys(0, 0, 0, false, List.of());

        assertThat(READING.take(begins)).isEqualTo(new Step(null, List.of(), READING));
    }

    @Test
    void whoseJournalIsLostLooksThroughWhatHasChangedSince() {
        Step step = READING.take(OTHER_JOURNAL);

        assertThat(step.isAnew()).isFalse();
        assertThat(next(step.next())).isEqualTo(lookingThroughSince(5_000));
    }

    /** However long it has taken, and whatever has changed meanwhile. */
    @Test
    void whoseJournalIsLostWhileItLooksThroughAllKeysLooksForWhatHasChangedSinceThen() {
        ChangePosition done = ChangePosition.START
                .take(OTHER_JOURNAL)
                .next()
                .take(new Keys(List.of(KEY), Keys.NO_SLOT, null))
                .next();

        Step step = done.take(new ChangedKeys(9, 0, 9_500, false, List.of()));

        assertThat(step.isAnew()).isFalse();
        assertThat(next(step.next())).isEqualTo(lookingThroughSince(9_000));
    }

    @Test
    void whoseCacheIsClearedBeginsAnew() {
        ChangedKeys cleared = new ChangedKeys(7, 42, 6_000, true, List.of(KEY, CLEARED));
        ChangePosition looking = READING.take(OTHER_JOURNAL).next();

        for (Step step : List.of(
                READING.take(cleared),
                ChangePosition.AFTER_CLEAR.take(OTHER_JOURNAL),
                looking.take(new Keys(List.of(CLEARED, KEY), 64, null)))) {
            assertThat(step.restart()).isEqualTo(Restart.CLEARED);
            assertThat(step.keys()).isEmpty();
            assertThat(next(step.next())).isEqualTo(lookingThroughSince(0));
        }
    }

    @Test
    void whoIsFurtherBehindThanDeletionsAreRememberedIsToldSo() {
        ChangePosition looking = READING.take(OTHER_JOURNAL).next();

        Step step = looking.take(new Keys(List.of(ClearMark.ofForgottenDeletions("sessions")), 64, null));

        assertThat(step.restart()).isEqualTo(Restart.FELL_BEHIND);
        assertThat(next(step.next())).isEqualTo(lookingThroughSince(0));
    }

    @Test
    void aPositionFitsInText() {
        ChangePosition looking =
                new ChangePosition(-3, 40, 5_000, 64, new Key("a.b-c", new byte[] {0, '.', ':', -1}), 4_000);

        for (ChangePosition position :
                List.of(ChangePosition.NOW, ChangePosition.START, ChangePosition.AFTER_CLEAR, READING, looking)) {
            assertThat(ChangePosition.parse(position.toString())).isEqualTo(position);
        }
        assertThatThrownBy(() -> ChangePosition.parse("nonsense"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("not a position in the changes to a cache: 'nonsense'");
    }
}
