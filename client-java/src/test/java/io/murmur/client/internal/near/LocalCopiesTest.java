package io.murmur.client.internal.near;

import static io.murmur.client.internal.near.LocalCopies.Copy.INVALID;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.internal.near.LocalCopies.Copy;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TagRecord;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Invalidations;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests when a near cache's copy is invalidated or renewed. Each step takes one nanosecond. */
class LocalCopiesTest {

    private static final Key KEY = Key.of("cache", "key");
    private static final Version OLD = Version.before(1);
    private static final Version NEW = Version.before(2);
    private static final long WALL_MILLIS = 100;

    private final LocalCopies copies = new LocalCopies("cache", Duration.ofSeconds(1));
    private long now;

    private Copy begin() {
        return copies.new Copy(KEY, ++now);
    }

    private Copy complete(Copy copy, Version version) {
        copy.complete(version, Cell.NEVER, ++now);
        return copy;
    }

    /** Applies a reply, and returns the time of its request. */
    private long reply(boolean isContiguous, long nextPoll, long confirmedPoll, Map<Key, Version> versions) {
        long sent = ++now;
        copies.apply(
                new Invalidations(1, 0, isContiguous, nextPoll, confirmedPoll, WALL_MILLIS, versions), sent, ++now);
        return sent;
    }

    private long since(Copy copy) {
        copy.renew();
        return now - copy.ageNanos(now);
    }

    @Test
    void renewsUpToRequestThatPrecededConfirmedPoll() {
        Copy copy = complete(begin(), OLD);
        long sent = reply(true, 5, 4, Map.of());
        assertThat(since(copy)).isEqualTo(1);

        reply(true, 6, 5, Map.of());
        assertThat(since(copy)).isEqualTo(sent);
    }

    @Test
    void doesNotRenewReadThatStartedBeforeGap() {
        Copy before = begin();
        reply(false, 1, 1, Map.of());
        complete(before, OLD);
        Copy after = complete(begin(), OLD);

        long sent = reply(true, 2, 2, Map.of());

        assertThat(since(before)).isEqualTo(1);
        assertThat(since(after)).isEqualTo(sent);
    }

    @Test
    void doesNotRenewReadThatWasInFlightAtConfirmation() {
        Copy copy = begin();
        reply(true, 1, 1, Map.of());

        assertThat(since(complete(copy, OLD))).isEqualTo(1);
    }

    @Test
    void doesNotRenewExpiredValue() {
        Copy copy = begin();
        copy.complete(OLD, WALL_MILLIS, ++now);
        reply(true, 1, 1, Map.of());

        assertThat(since(copy)).isEqualTo(1);
    }

    @Test
    void changeInvalidatesOnlyOlderVersionsIncludingReadsInFlight() {
        for (Key changed : new Key[] {KEY, RangeTombstone.key("cache", 0, KEY.slot())}) {
            Copy stale = complete(begin(), OLD);
            Copy current = complete(begin(), NEW);
            Copy staleInFlight = begin();
            Copy currentInFlight = begin();

            reply(true, 1, 1, Map.of(changed, NEW));
            reply(true, 1, 1, Map.of(changed, OLD));

            assertThat(stale.ageNanos(now)).isEqualTo(INVALID);
            assertThat(current.ageNanos(now)).isLessThan(INVALID);
            assertThat(complete(staleInFlight, OLD).ageNanos(now)).isEqualTo(INVALID);
            assertThat(complete(currentInFlight, NEW).ageNanos(now)).isLessThan(INVALID);
        }
    }

    @Test
    void markAffectsNeitherOtherSlotsNorLaterReads() {
        reply(true, 1, 1, Map.of(RangeTombstone.key("cache", 0, KEY.slot()), NEW));
        Copy copy = complete(begin(), OLD);
        reply(true, 1, 1, Map.of(RangeTombstone.key("cache", 0, KEY.slot() - 1), NEW));

        assertThat(copy.ageNanos(now)).isLessThan(INVALID);
    }

    @Test
    void tagChangeInvalidatesEarlierCopiesWithThatTagIncludingReadsInFlight() {
        Copy stored = completeWithTags(begin(), "a", "b");
        Copy other = completeWithTags(begin(), "a");
        Copy inFlight = begin();
        reply(true, 1, 1, Map.of(TagRecord.key("cache", "b"), OLD));

        assertThat(stored.isValid()).isFalse();
        assertThat(completeWithTags(inFlight, "b").isValid()).isFalse();
        assertThat(other.isValid()).isTrue();
        assertThat(completeWithTags(begin(), "b").isValid()).isTrue();
    }

    private Copy completeWithTags(Copy copy, String... tags) {
        copy.setTags(List.of(tags));
        return complete(copy, NEW);
    }
}
