package io.murmur.protocol.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.DowngradeLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import io.murmur.protocol.lock.LeaseClaim.Terms;
import io.murmur.protocol.lock.LeaseQueue.Acquisition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LeaseQueueTest implements LeaseClaim.Host {
    private static final long SECOND = 1_000_000_000;
    private static final int ALL = Permits.READ_WRITE_PERMITS;
    private static final Terms READ = new Terms(1, ALL, 30_000, true, true);
    private static final Terms WRITE = new Terms(ALL, ALL, 30_000, true, false);
    private static final Terms PERMIT = new Terms(1, 3, 30_000, true, false);

    private record Timer(long dueNanos, Runnable task) {}

    private final List<Timer> timers = new ArrayList<>();
    private final List<PermitOperation> sent = new ArrayList<>();
    private final Map<Long, Consumer<Reply>> acquiring = new HashMap<>();
    private final List<String> events = new ArrayList<>();
    private long lastId;
    private long now;
    private final LeaseQueue queue = new LeaseQueue(() -> ++lastId, () -> {});

    @Test
    void readersShareOneClaimUntilTheLastOneReleasesIt() {
        List<Acquisition> readers = new ArrayList<>(
                IntStream.range(0, 5000).mapToObj(i -> start("reader", READ, 0)).toList());
        reply(1, true);
        readers.add(start("reader", READ, 0));

        assertThat(events).hasSize(5001).containsOnly("reader acquired 1");
        readers.subList(0, 5000).forEach(LeaseQueueTest::release);
        assertThat(sent).hasSize(1);
        release(readers.get(5000));
        assertThat(sent).endsWith(new ReleaseLease(1, false));
        assertThat(queue.isEmpty()).isTrue();
    }

    @Test
    void laterReaderQueuesBehindTheWritersOfOtherClients() {
        Acquisition early = start("early", READ, 0);
        reply(1, true);
        now += LeaseQueue.JOIN_NANOS;

        start("late", READ, SECOND);
        reply(2, false);
        release(early);

        assertThat(events).containsExactly("early acquired 1");
        assertThat(sent)
                .endsWith(new AcquireLease(3, 1, ALL, 30_000, Permits.MAX_WAIT_MILLIS), new ReleaseLease(1, false));
    }

    @Test
    void newClaimReplacesTheOldOneOnlyWhileThatIsValid() {
        Acquisition first = start("first", READ, 0);
        reply(1, true);
        now += LeaseQueue.JOIN_NANOS;
        start("second", READ, 0);
        reply(2, true);
        assertThat(sent).endsWith(new ReleaseLease(1, false));
        assertThat(first.isValid()).isTrue();

        now += 30 * SECOND;
        Acquisition third = start("third", READ, 0);
        reply(3, true);
        runDueTimers();
        runDueTimers();

        assertThat(first.isValid()).isFalse();
        assertThat(third.isValid()).isTrue();
        assertThat(events).contains("first lost", "second lost");
    }

    @Test
    void readerIsNotRejectedByTheReplyToAnEarlierRequest() {
        start("first", READ, 0);
        start("second", READ, 0);
        reply(1, false);
        reply(2, true);

        assertThat(events).containsExactly("first not acquired", "second acquired 2");
    }

    @Test
    void localReadersWaitBehindALocalWriterAndFollowItsDowngrade() {
        Acquisition first = start("first", READ, 0);
        reply(1, true);
        Acquisition writer = start("writer", WRITE, SECOND);
        start("impatient", READ, 0);
        start("patient", READ, SECOND);
        release(first);
        reply(2, true);
        writer.downgrade(() -> {});
        assertThat(sent).endsWith(new DowngradeLease(2), new AcquireLease(3, 1, ALL, 30_000, 0));
        reply(3, true);

        assertThat(events)
                .containsExactly(
                        "first acquired 1", "impatient not acquired", "writer acquired 2", "patient acquired 3");
        assertThat(writer.isValid()).isTrue();
    }

    @Test
    void onlyOneClaimPollsAndTheOthersTimeOutLocally() {
        Acquisition polling = start("polling", PERMIT, 10 * SECOND);
        start("short", PERMIT, SECOND);
        start("long", PERMIT, 10 * SECOND);
        reply(2, false);
        reply(3, false);
        now += SECOND;
        runDueTimers();
        assertThat(events).containsExactly("short not acquired");
        assertThat(sent).hasSize(3);

        release(polling);
        reply(4, true);

        assertThat(events).endsWith("long acquired 4");
    }

    @Test
    void abandonFailsAllWaitersAndReleasesNoHeldPermit() {
        start("holder", PERMIT, 0);
        reply(1, true);
        List.of("polling", "rejected", "waiting").forEach(name -> start(name, PERMIT, SECOND));
        reply(3, false);

        queue.abandon(() -> new IllegalStateException("closed"), () -> {});

        assertThat(events)
                .containsExactlyInAnyOrder(
                        "holder acquired 1", "holder lost", "polling closed", "rejected closed", "waiting closed");
        assertThat(sent).filteredOn(ReleaseLease.class::isInstance).containsExactly(new ReleaseLease(2, true));
        assertThat(queue.isEmpty()).isTrue();
    }

    private Acquisition start(String name, Terms terms, long waitNanos) {
        LeaseClaim.Listener listener = new LeaseClaim.Listener() {
            @Override
            public void onAcquired(long fencingToken) {
                events.add(name + " acquired " + fencingToken);
            }

            @Override
            public void onNotAcquired(@Nullable RuntimeException failure) {
                events.add(name + " " + (failure == null ? "not acquired" : failure.getMessage()));
            }

            @Override
            public void onLost() {
                events.add(name + " lost");
            }
        };
        Acquisition acquisition = queue.newAcquisition(this, listener, terms);
        acquisition.start(now + waitNanos);
        return acquisition;
    }

    private static void release(Acquisition acquisition) {
        acquisition.release(() -> {});
    }

    /** Answers a claim's acquire request. Its id serves as the fencing token. */
    private void reply(long claim, boolean isGranted) {
        Objects.requireNonNull(acquiring.remove(claim))
                .accept(new Reply.Decided(new PermitResult(isGranted, claim), false));
    }

    private void runDueTimers() {
        for (Timer timer : List.copyOf(timers)) {
            if (timer.dueNanos() <= now && timers.remove(timer)) {
                timer.task().run();
            }
        }
    }

    @Override
    public long nowNanos() {
        return now;
    }

    @Override
    public Runnable schedule(long delayNanos, Runnable task) {
        Timer timer = new Timer(now + delayNanos, task);
        timers.add(timer);
        return () -> timers.remove(timer);
    }

    @Override
    public void send(PermitOperation operation, Consumer<Reply> callback) {
        sent.add(operation);
        if (operation instanceof AcquireLease acquire) {
            acquiring.put(acquire.claim(), callback);
        }
    }
}
