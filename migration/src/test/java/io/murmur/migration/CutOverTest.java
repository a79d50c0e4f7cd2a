package io.murmur.migration;

import static io.murmur.migration.MemorySide.key;
import static io.murmur.migration.MemorySide.list;
import static io.murmur.migration.MemorySide.string;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.migration.data.Follower;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class CutOverTest {
    private static final Duration MAX_PAUSE = Duration.ofSeconds(5);
    private static final String SHORT_PAUSE = "pause PT5S";
    private static final String LONG_PAUSE = "pause PT24H";

    private final MemorySide origin = new MemorySide();
    private final MemorySide replica = new MemorySide();
    private final MemoryFollower follower = new MemoryFollower(origin, replica, this::happens);
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger opened = new AtomicInteger();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final Map<String, MemoryFollower.Hook> hooks = new ConcurrentHashMap<>();
    private final FollowerLoop loop;
    private final FutureTask<Boolean> following;

    @TempDir
    private Path folder = Path.of(".");

    CutOverTest() throws IOException, InterruptedException {
        loop = new FollowerLoop(
                () -> {
                    opened.incrementAndGet();
                    return follower;
                },
                lines::add);
        following = new FutureTask<>(() -> {
            loop.follow();
            return true;
        });
    }

    @BeforeEach
    void startFollowing() {
        follower.write(string("key", "1"));
        Thread.ofPlatform().daemon().start(following);
    }

    @AfterEach
    void stopFollowing() {
        following.cancel(true);
    }

    /** Records an event, and runs its hook. Only the drain during the pause is an event. */
    private void happens(String operation) throws IOException {
        String event = operation.equals("drain") && events.contains(SHORT_PAUSE) ? "last drain" : operation;
        if (!event.equals("step") && !event.equals("drain")) {
            events.add(event);
        }
        hooks.getOrDefault(event, ignored -> {}).before(event);
    }

    private CutOver cutOver() {
        return new CutOver(
                loop,
                origin.named("Redis"),
                replica.named("Murmur"),
                () -> happens("record"),
                folder,
                nanos::get,
                lines::add);
    }

    private Duration cutOverWithPause() throws IOException, InterruptedException {
        CutOver.Pause pause = new CutOver.Pause() {
            @Override
            public void prepare() throws IOException {
                hooks.getOrDefault("prepare", ignored -> {}).before("prepare");
            }

            @Override
            public void pause(Duration time) throws IOException {
                happens("pause " + time);
            }

            @Override
            public void resume() throws IOException {
                happens("resume");
            }
        };
        return cutOver().withPause(pause, MAX_PAUSE, Duration.ofHours(24));
    }

    private void assertFollowingContinues() throws Exception {
        hooks.clear();
        follower.write(string("later", "1"));
        loop.run(Follower::drain);
        assertThat(replica.get(key("later")).value()).isNotNull();
        assertThat(following).isNotDone();
    }

    @Test
    void recordsTheCutOverAsTheLastStep() throws Exception {
        hooks.put("prepare", event -> nanos.addAndGet(MAX_PAUSE.toNanos()));
        hooks.put(SHORT_PAUSE, event -> follower.write(string("last", "1")));
        hooks.put("last drain", event -> nanos.addAndGet(Duration.ofMillis(70).toNanos()));

        assertThat(cutOverWithPause()).isEqualTo(Duration.ofMillis(70));

        assertThat(events).containsExactly(SHORT_PAUSE, "last drain", LONG_PAUSE, "finish", "record");
        assertThat(replica.reads()).containsExactly(key("key"), key("last"));
        assertThat(following.get()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {SHORT_PAUSE, "last drain", LONG_PAUSE, "finish", "record"})
    void failureResumesTheOrigin(String step) throws Exception {
        hooks.put(step, event -> {
            throw new IOException("planted");
        });

        assertThatThrownBy(this::cutOverWithPause).hasMessage("planted");

        assertThat(events).endsWith(step, "resume");
        assertThat(opened).hasValue(step.equals("finish") || step.equals("record") ? 2 : 1);
        assertFollowingContinues();
    }

    @ParameterizedTest
    @ValueSource(strings = {SHORT_PAUSE, "last drain", LONG_PAUSE})
    void failsIfTheShortPauseHasEnded(String step) throws Exception {
        hooks.put(step, event -> nanos.addAndGet(MAX_PAUSE.toNanos()));

        assertThatThrownBy(this::cutOverWithPause).hasMessageContaining("the pause exceeded 5 s");

        assertThat(events).endsWith("resume").doesNotContain("finish");
        assertFollowingContinues();
    }

    @Test
    void saysHowToResumeIfThatFails() {
        MemoryFollower.Hook failure = event -> {
            throw new IOException("planted in " + event);
        };
        hooks.putAll(Map.of("last drain", failure, "resume", failure));

        assertThatThrownBy(this::cutOverWithPause).hasMessage("planted in last drain");
        assertThat(lines.getLast()).contains("CLIENT UNPAUSE");
    }

    @Test
    void interruptResumesTheOrigin() {
        hooks.put(SHORT_PAUSE, event -> Thread.currentThread().interrupt());

        assertThatThrownBy(this::cutOverWithPause).isInstanceOf(InterruptedException.class);
        assertThat(events).endsWith("resume").doesNotContain("record");
    }

    @Test
    void doesNotPauseIfKeysDiffer() throws Exception {
        replica.put(string("extra", "1"));

        assertThatThrownBy(this::cutOverWithPause).hasMessageContaining("1 keys or libraries differ");

        assertThat(events).isEmpty();
        assertFollowingContinues();
    }

    @Test
    void findsKeyThatWasCorruptedAfterItsVerification() {
        replica.afterScan(() -> follower.write(string("key", "2"), string("key", "3")));

        assertThatThrownBy(this::cutOverWithPause).hasMessageContaining("differ");

        assertThat(lines).contains("differs: 'key': the value differs at byte 0");
        assertThat(events).containsExactly(SHORT_PAUSE, "last drain", "resume");
    }

    @Test
    void comparesKeysThatKeptChangingDuringThePause() {
        origin.put(string("hot", "1"));
        follower.omit(key("hot"), Integer.MAX_VALUE);

        assertThatThrownBy(this::cutOverWithPause).hasMessageContaining("differ");
        assertThat(lines).contains("differs: 'hot': the key exists only in Redis");
    }

    @Test
    void readsLargeValuesOnlyOnce() throws Exception {
        follower.write(list("queue", 1));
        replica.afterScan(() -> follower.write(list("queue", 2)));
        hooks.put(SHORT_PAUSE, event -> follower.write(list("queue", 3)));

        cutOverWithPause();

        assertThat(origin.reads()).containsOnlyOnce(key("queue"));
        assertThat(replica.reads()).containsOnlyOnce(key("queue"));
    }

    @Test
    void findsLargeValueWithAnotherSummary() {
        hooks.put(SHORT_PAUSE, event -> follower.write(list("queue", 3), list("queue", 2)));

        assertThatThrownBy(this::cutOverWithPause).hasMessageContaining("differ");
        assertThat(lines).contains("differs: 'queue': the length is 3 in Redis, but 2 in Murmur");
    }

    @Test
    void failsAfterANewFullCopy() {
        hooks.put("last drain", event -> follower.startFullCopy());

        assertThatThrownBy(this::cutOverWithPause).hasMessageContaining("a new full copy");
        assertThat(events).doesNotContain("record");
    }

    @Test
    void doesNotPauseIfTheRoundsStayLong() {
        hooks.put("drain", event -> nanos.addAndGet(MAX_PAUSE.toNanos() * 2));

        assertThatThrownBy(this::cutOverWithPause).hasMessageContaining("takes 10 s");
        assertThat(events).isEmpty();
    }

    private void writeEachSecond(RedisKeyState state) {
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        follower.write(state);
    }

    @Test
    void wayBackFailsWhileChangesArrive() throws Exception {
        hooks.put("drain", event -> writeEachSecond(string("key", "2")));

        assertThatThrownBy(() -> cutOver().withoutPause(MAX_PAUSE)).hasMessageContaining("changes keep arriving");
        assertThat(lines).containsOnlyOnce("stop the applications that write to Redis now; waiting for up to 5 s");

        assertThat(events).isEmpty();
        assertFollowingContinues();
    }

    @Test
    void wayBackFailsIfAWriteArrivesDuringTheLastVerification() throws Exception {
        AtomicInteger drains = new AtomicInteger();
        // The first drain precedes the verification of all keys, and the second one finds the origin quiet.
        hooks.put(
                "drain",
                event -> writeEachSecond(
                        drains.incrementAndGet() == 3 ? string("late", "1") : RedisKeyState.absent(key("expired"))));

        assertThatThrownBy(() -> cutOver().withoutPause(Duration.ZERO)).hasMessageContaining("changes keep arriving");

        assertThat(events).isEmpty();
        assertFollowingContinues();
    }

    @Test
    void wayBackSucceedsWhileKeysExpire() throws Exception {
        hooks.put("drain", event -> writeEachSecond(RedisKeyState.absent(key("expired"))));

        cutOver().withoutPause(Duration.ZERO);

        assertThat(events).containsExactly("finish", "record");
    }

    @Test
    void loopRetriesTemporaryFailuresAndStopsAtOthers() {
        hooks.put("step", event -> {
            throw loop.retries() == 0 ? new IOException("temporary") : new MigrationException("permanent");
        });

        assertThatThrownBy(following::get).hasRootCauseMessage("permanent");
        assertThat(lines).containsExactly("retrying: temporary");
        loop.close();
        assertThatThrownBy(() -> loop.run(Follower::drain)).hasMessage("the migration has stopped");
    }
}
