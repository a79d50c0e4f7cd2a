package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Scale;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills real processes with SIGKILL during writes and during recovery. */
class KillTest {

    /** One in this many processes is killed while it recovers. */
    private static final int RECOVERY_KILL_INTERVAL = 6;

    @TempDir
    Path folder = Path.of("");

    private final long[] acknowledged = new long[KilledProcess.KEYS];
    private final Random random = new Random(11);
    private long acknowledgements;
    private int killedInRecovery;
    private long firstTimestamp;
    private boolean hasFlushed;

    @Test
    @Tag("slow")
    @Tag("scale")
    void losesNoAcknowledgedWriteWhenKilled() throws Exception {
        killRepeatedly(Scale.of(10, 400));
    }

    private void killRepeatedly(int kills) throws Exception {
        try (ScheduledExecutorService killer = Executors.newSingleThreadScheduledExecutor()) {
            for (int kill = 0; kill < kills; kill++) {
                startAndKill(killer, kill % RECOVERY_KILL_INTERVAL == RECOVERY_KILL_INTERVAL / 2);
            }
        }
        assertThat(acknowledgements).isGreaterThan(kills * 100L);
        assertThat(killedInRecovery).isBetween(kills / 20, kills / 2);
        assertThat(folder.resolve("data/tables")).isNotEmptyDirectory();
    }

    private void startAndKill(ScheduledExecutorService killer, boolean inRecovery) throws Exception {
        int recoveryMillis = 100 + random.nextInt(400);
        int afterAcknowledgements = inRecovery ? Integer.MAX_VALUE : random.nextInt(300);
        Process process = start();
        if (inRecovery) {
            killer.schedule(() -> kill(process), recoveryMillis, TimeUnit.MILLISECONDS);
        }
        boolean wasReady = readOutput(process, afterAcknowledgements);
        killedInRecovery += wasReady ? 0 : 1;
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(errors()).isEqualTo(128 + 9);
    }

    /** Kills through the handle, because {@code Process.destroyForcibly} would also discard unread output. */
    private static void kill(Process process) {
        process.toHandle().destroyForcibly();
    }

    private String errors() throws IOException {
        return Files.readString(folder.resolve("errors"));
    }

    private Process start() throws IOException {
        firstTimestamp += 1_000_000;
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--enable-native-access=ALL-UNNAMED",
                "-ea",
                "-cp",
                System.getProperty("java.class.path"),
                KilledProcess.class.getName()));
        command.add(folder.resolve("data").toString());
        command.add(Long.toString(firstTimestamp));
        return new ProcessBuilder(command)
                .redirectError(folder.resolve("errors").toFile())
                .start();
    }

    /**
     * Reads the process's output until it ends: verifies its recovered cells, then records its acknowledgements.
     * Returns whether recovery completed.
     */
    private boolean readOutput(Process process, int killAfterAcknowledgements) throws IOException {
        long[] stored = new long[KilledProcess.KEYS];
        boolean ready = false;
        int received = 0;
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(process.getInputStream()))) {
            while (true) {
                int kind = in.readByte();
                int key = in.readInt();
                long timestamp = in.readLong();
                switch (kind) {
                    case KilledProcess.STORED -> stored[key] = timestamp;
                    case KilledProcess.READY -> {
                        ready = true;
                        checkStored(stored);
                    }
                    default -> {
                        received++;
                        acknowledgements++;
                        acknowledged[key] = Math.max(acknowledged[key], timestamp);
                    }
                }
                if (ready && received >= killAfterAcknowledgements && hasFlushed()) {
                    kill(process);
                }
            }
        } catch (EOFException e) {
            return ready;
        }
    }

    /** Returns whether the manifest lists an SSTable. Each shard has at most one that is not listed yet. */
    private boolean hasFlushed() {
        if (!hasFlushed) {
            String[] tables = folder.resolve("data/tables").toFile().list((parent, name) -> name.endsWith(".mapdb"));
            hasFlushed = tables != null && tables.length > KilledProcess.SHARDS;
        }
        return hasFlushed;
    }

    private void checkStored(long[] stored) {
        for (int key = 0; key < stored.length; key++) {
            assertThat(stored[key])
                    .as("key %d after %d acknowledgements", key, acknowledgements)
                    .isGreaterThanOrEqualTo(acknowledged[key]);
        }
    }
}
