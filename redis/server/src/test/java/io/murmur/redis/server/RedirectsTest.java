package io.murmur.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Slots;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Collections;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Which clients are sent to other nodes when this one stops. */
class RedirectsTest {

    private static final int THIRD = Slots.COUNT / 3;

    private final Redirects redirects = new Redirects();
    private final Redirects.Way way = redirects.new Way();

    private static byte[] key(int number) {
        return ("key-" + number).getBytes(StandardCharsets.UTF_8);
    }

    private void lead(int first, int end) {
        BitSet slots = new BitSet();
        slots.set(first, end);
        redirects.lead(slots, Collections.nCopies(Slots.COUNT, "another:6379"));
    }

    /** The client says a thousand commands on keys of such slots. */
    private void say(IntPredicate slots) {
        IntStream.range(0, 100_000)
                .mapToObj(RedirectsTest::key)
                .filter(key -> slots.test(Slots.of(key)))
                .limit(1000)
                .forEach(key -> assertThat(way.redirect(key)).isNull());
    }

    private @Nullable String redirectOfFoo() {
        redirects.sendTo(Collections.nCopies(Slots.COUNT, "other:6379"));
        return way.redirect("foo".getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void whoHasOnlyKeysOfSlotsThatLeadHereIsSentOn() {
        lead(0, THIRD);

        say(slot -> slot < THIRD);

        assertThat(way.isStillComing(System.nanoTime(), 0)).isTrue();
        assertThat(redirectOfFoo()).isEqualTo("MOVED 12182 other:6379");
        assertThat(way.isStillComing(System.nanoTime(), 0)).isTrue();
        assertThat(way.isStillComing(System.nanoTime() + 1_500_000_000, 0)).isFalse();
    }

    @Test
    void whoGoesByAnOlderMapIsSentOnAsWell() {
        lead(0, Slots.COUNT / 2);
        lead(0, THIRD);

        say(slot -> slot < Slots.COUNT / 2);

        assertThat(redirectOfFoo()).startsWith("MOVED ");
    }

    @Test
    void whoRoutesHearsWhoElseCouldHaveDoneWhatWasHeldUp() {
        lead(0, THIRD);

        say(slot -> slot < THIRD);

        assertThat(way.elsewhere("foo".getBytes(StandardCharsets.UTF_8))).isEqualTo("MOVED 12182 another:6379");
    }

    @Test
    void whoDoesNotRouteHearsWhyItFailed() {
        lead(0, THIRD);

        say(slot -> true);

        assertThat(way.elsewhere("foo".getBytes(StandardCharsets.UTF_8))).isNull();
    }

    /** While other nodes were away, one after the other, clients were led here for all slots in the end. */
    @Test
    void whoGoesByOneMapIsSentOnThoughAllMapsTogetherLeadHereForAllSlots() {
        lead(0, Slots.COUNT / 2);
        lead(Slots.COUNT / 2, Slots.COUNT);

        say(slot -> slot < Slots.COUNT / 2);
        say(slot -> slot >= Slots.COUNT / 2);

        assertThat(redirectOfFoo()).startsWith("MOVED ");
    }

    @Test
    void whoHasOtherKeysTooIsServedToTheEnd() {
        lead(0, THIRD);

        say(slot -> true);

        assertThat(redirectOfFoo()).isNull();
    }

    @Test
    void whoHasFewKeysIsServedToTheEnd() {
        lead(0, THIRD);

        say(slot -> slot == Slots.of(key(0)));

        assertThat(redirectOfFoo()).isNull();
    }

    @Test
    void whereAllAreLedHereNobodyIsSentOn() {
        lead(0, Slots.COUNT);

        say(slot -> true);

        assertThat(redirectOfFoo()).isNull();
    }
}
