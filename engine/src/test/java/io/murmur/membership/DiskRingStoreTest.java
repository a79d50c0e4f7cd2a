package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.membership.legacy.Version7Rings;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.simulation.SimulatedCrash;
import io.murmur.simulation.SimulatedDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DiskRingStoreTest {

    private final SimulatedDisk disk = new SimulatedDisk(new SplittableRandom(1));
    private final Deque<Runnable> blocking = new ArrayDeque<>();
    private final Deque<Runnable> control = new ArrayDeque<>();
    private final List<String> fatal = new ArrayList<>();
    private final List<String> saved = new ArrayList<>();
    private DiskRingStore store = open();

    private DiskRingStore open() {
        return new DiskRingStore(disk, blocking::add, control::add, (reason, cause) -> fatal.add(reason));
    }

    @Test
    void onlyCompletedWritesSurvivePowerLoss() throws IOException {
        save("vote", "one");
        run();
        save("vote", "two");
        assertThat(saved).containsExactly("one");

        disk.crash();

        assertThat(text("vote")).isEqualTo("one");
        assertThat(open().load("round")).isNull();
    }

    @Test
    void upgradeSurvivesACrashAtEveryPoint() throws IOException {
        Ring ring = RingConsensusTest.FIRST;
        int crashes = 0;
        for (int call = 1; call <= 20; call++) {
            store.save(RingFiles.DECIDED, RingFiles.ring(ring.withVersion(Version7Rings.VERSION)), () -> {});
            run();
            disk.crashInside(call);
            try {
                store.upgrade();
            } catch (SimulatedCrash e) {
                crashes++;
            }
            disk.crash();
            store = open();
            assertThat(RingFiles.loadRing(store)).isEqualTo(ring);

            store.upgrade();
            disk.crash();

            assertThat(RingFiles.loadVersion(store)).isEqualTo(ClusterVersion.RELEASED.oldest());
            assertThat(RingFiles.loadRing(store)).isEqualTo(ring);
        }
        assertThat(crashes)
                .as("some upgrades crash, and the last ones complete")
                .isBetween(3, 19);
    }

    @Test
    void replacementIsAtomicAtEveryCrashPoint() throws IOException {
        save("vote", "one");
        run();
        for (int call = 1; call <= 6; call++) {
            String previous = text("vote");
            save("vote", "call " + call);
            disk.crashInside(call);
            try {
                run();
            } catch (SimulatedCrash e) {
                assertThat(saved).doesNotContain("call " + call);
            }
            blocking.clear();
            disk.crash();
            store = open();
            assertThat(text("vote")).isIn(previous, "call " + call);
        }
    }

    @Test
    void writesCompleteInCallOrder() {
        save("vote", "one");
        save("decided", "two");
        save("vote", "three");
        assertThat(blocking).hasSize(1);

        run();

        assertThat(saved).containsExactly("one", "two", "three");
    }

    @Test
    void callbackRunsOnControlLoop() {
        save("vote", "one");
        blocking.remove().run();

        assertThat(saved).isEmpty();
        control.remove().run();
        assertThat(saved).containsExactly("one");
    }

    @Test
    void failedWriteStopsNodeAndAcknowledgesNothing() {
        disk.failNextSync();
        save("vote", "one");
        run();
        save("vote", "two");
        run();

        assertThat(fatal).singleElement().asString().contains("ring/vote", "could not be written");
        assertThat(saved).isEmpty();
    }

    @Test
    void reportsDamagedFileWithRemedy() throws IOException {
        save("vote", "one");
        save("decided", "two");
        run();
        disk.flipBit("ring/vote", 5, 3);
        disk.flipBit("ring/decided", 0, 0);

        assertThatThrownBy(() -> store.load("vote"))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("ring/vote", "damaged", "do not delete the file");
        assertThatThrownBy(() -> store.load("decided"))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("ring/decided", "damaged", "copy it from a node");
    }

    private void save(String name, String content) {
        store.save(name, content.getBytes(StandardCharsets.UTF_8), () -> saved.add(content));
    }

    private void run() {
        while (!blocking.isEmpty() || !control.isEmpty()) {
            (blocking.isEmpty() ? control : blocking).remove().run();
        }
    }

    private String text(String name) throws IOException {
        byte[] content = open().load(name);
        return content == null ? "nothing" : new String(content, StandardCharsets.UTF_8);
    }
}
