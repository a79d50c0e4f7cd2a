package io.murmur.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.simulation.FeedOrderCheck.Delivery;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** All times are in seconds. */
class FeedOrderCheckTest {

    private static final Key KEY = new Key("cache", new byte[] {1});
    private static final Operation.Action DELETE = new Operation.Delete();

    private final History history = new History();

    @Test
    void rejectsOlderVersion() {
        assertThat(check(absence(90), value(100), value(100), value(110))).isEmpty();
        assertThat(check(value(110), value(100))).hasSize(1);
    }

    @Test
    void acceptsAbsenceOnlyOnceANewerExpiredWriteCanBePurged() {
        write(110, new Operation.Put("expiring", 20_000));

        assertThat(check(value(100), absence(140), absence(141), value(150))).isEmpty();
        assertThat(check(value(100), absence(135))).hasSize(1);
    }

    @Test
    void acceptsAbsenceOnlyOnceANewerDeletionCanBePurged() {
        write(110, DELETE);

        assertThat(check(value(100), absence(120))).isEmpty();
        assertThat(check(value(100), absence(115))).hasSize(1);
    }

    @Test
    void rejectsAbsenceThatNoWriteExplains() {
        add(10, DELETE, new Operation.Failed("no reply", Failure.Effect.UNKNOWN));
        write(99, DELETE);
        write(110, new Operation.Put("permanent", ClientRequest.TTL_NONE));
        add(120, DELETE, new Operation.Failed("unavailable", Failure.Effect.NONE));
        add(130, new Operation.Get(), new Operation.Read(null, null));

        assertThat(check(value(100), absence(500))).hasSize(1);
    }

    @Test
    void rejectsValueOlderThanThePurgedWrite() {
        write(110, DELETE);

        assertThat(check(value(100), absence(120), value(105))).hasSize(1);
    }

    @Test
    void deletionWithUnknownOutcomeCannotBeUndone() {
        add(110, DELETE, new Operation.Failed("no reply", Failure.Effect.UNKNOWN));

        assertThat(check(value(100), absence(120))).isEmpty();
        assertThat(check(value(100), absence(120), value(100))).hasSize(1);
    }

    private List<Violation> check(Delivery... deliveries) {
        return new FeedOrderCheck(history, Duration.ofSeconds(10)).check(List.of(deliveries));
    }

    private void write(long time, Operation.Action action) {
        add(time, action, new Operation.Written(version(time), 0));
    }

    private void add(long time, Operation.Action action, Operation.Result result) {
        history.add(new Operation(
                "client", NodeId.GREATEST, KEY, Consistency.ONE, false, action, nanos(time), nanos(time), result));
    }

    private static Delivery value(long time) {
        return new Delivery(KEY, version(time), true, nanos(time));
    }

    private static Delivery absence(long time) {
        return new Delivery(KEY, null, false, nanos(time));
    }

    private static Version version(long time) {
        return Version.before(SimulatedClock.GENESIS_MILLIS + 1_000 * time);
    }

    private static long nanos(long time) {
        return Duration.ofSeconds(time).toNanos();
    }
}
