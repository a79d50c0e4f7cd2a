package io.murmur.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import com.google.common.collect.Streams;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Flips one bit in a file of node c, with real processes. No client may get a wrong value, and all replicas must end up
 * with all values. The property {@code seed} selects other bits.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
class BitFlipTest {

    /** Every kind of file that a member always has, as a pattern of its name. Hints have their own test. */
    private static final List<String> KINDS = List.of(
            "tables/.*mapdb",
            "tables/.*facts",
            "log/.*log",
            "manifest/manifest",
            "slots/slotMetadata",
            "progress/store",
            "progress/peers",
            "identity/node-id",
            "identity/node-id.crc32c",
            "identity/lives",
            "ring/decided",
            "ring/left",
            "http-token");

    /** The files that a node has only after it has voted, proposed a ring or stored a hint, and the empty lock file. */
    private static final String OTHER_FILES = "ring/(vote|round)|hints/.*|lock|damaged/.*|.*\\.(tmp|spare)";

    private static final int C = 2;
    private static final int KEYS = 1_200;
    private static final String PADDING = "-".repeat(250);

    /** The hint window and its margin. */
    private static final Duration PURGE_DELAY = Duration.ofSeconds(20);

    private final Random random = new Random(Long.getLong("seed", 1));

    @SuppressWarnings("NullAway.Init")
    private NodeProcesses cluster;

    private int round;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        cluster = NodeProcesses.started(
                folder,
                3,
                "resp.hold-sockets=false",
                "hint-window=10s",
                "storage.memtable-bytes=64KiB",
                "storage.row-cache-bytes=0");
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** Overwrites all keys through c. They fill several memtables, so the first keys end up in SSTables. */
    @BeforeEach
    void write() throws IOException {
        round++;
        try (RespClient client = new RespClient(cluster.respPort(C))) {
            List<List<String>> commands = IntStream.range(0, KEYS)
                    .mapToObj(number -> List.of("SET", "account" + number, valueOf(number)))
                    .toList();
            assertThat(client.pipeline(commands)).hasSize(KEYS).containsOnly("OK");
        }
    }

    private String valueOf(int number) {
        return "round " + round + " of " + number + ": balance=1000" + PADDING;
    }

    @Test
    @Tag("slow")
    void changedValueIsNeitherServedNorSpread() throws Exception {
        String value = valueOf(0);

        // The value may not be flushed yet, or a compaction may have copied it just before the flip.
        Await.until("c has found the damage", () -> {
            flipInSsTables(value, value.indexOf("1000"), 3);
            assertThat(read(C, "DEFAULT")).isEqualTo(expected());
            return !files("damaged/.*mapdb").isEmpty();
        });

        assertAllReplicasHaveAllValues();
    }

    @Test
    @Tag("faults")
    void fullRepairOfOldKeyWithChangedNameFailsUntilTheKeyIsBack() throws Exception {
        Await.elapse(PURGE_DELAY);
        assertThat(repair()).contains("exit code 0");
        flipInSsTables("account0", 0, 1);

        assertThat(repair()).contains("'c' failed", "wrong checksum", "exit code 1");

        Await.until("a repair succeeds", () -> repair().contains("exit code 0"));
        assertThat(read(C, "READ one")).isEqualTo(expected());
        assertAllReplicasHaveAllValues();
    }

    @ParameterizedTest
    @ValueSource(strings = {"tables/.*mapdb", "tables/.*facts"})
    @Tag("faults")
    void backupSkipsNodeWithDamagedFile(String kind, @TempDir Path backups) throws Exception {
        // The first backup flushes the memtables, so that the second starts no compaction, which would find the damage.
        assertThat(run("backup", "create", backups.resolve("before").toString()))
                .contains("3 nodes", "exit code 0");
        Await.until("compactions have ended", () -> files("tables/.*tmp").isEmpty());
        flipRandomBit(kind);

        assertThat(run("backup", "create", backups.resolve("after").toString()))
                .contains("skipped node c", "2 nodes", "exit code 0");

        cluster.kill(C);
        cluster.restart(C);
        assertAllReplicasHaveAllValues();
    }

    @Test
    @Tag("slow")
    void testsCoverEveryKindOfFile() {
        String known = String.join("|", KINDS) + "|" + OTHER_FILES;

        assertThat(files(".*"))
                .isNotEmpty()
                .allMatch(file ->
                        cluster.dataFolder(C).relativize(file).toString().matches(known));
    }

    @ParameterizedTest
    @FieldSource("KINDS")
    @Tag("faults")
    void bitFlipOnRunningNodeChangesNoValue(String kind) throws Exception {
        Await.until("c has such a file", () -> !files(kind).isEmpty());
        Path file = flipRandomBit(kind);

        assertThat(read(C, "DEFAULT")).isEqualTo(expected());
        assertAllReplicasHaveAllValues();

        cluster.kill(C);
        startOrReplace(file);
        assertAllReplicasHaveAllValues();
    }

    @ParameterizedTest
    @FieldSource("KINDS")
    @Tag("faults")
    void bitFlipOnStoppedNodeChangesNoValue(String kind) throws Exception {
        Await.until("c has such a file", () -> !files(kind).isEmpty());
        cluster.kill(C);

        startOrReplace(flipRandomBit(kind));

        assertThat(read(C, "DEFAULT")).isEqualTo(expected());
        assertAllReplicasHaveAllValues();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("faults")
    void bitFlipInHintsChangesNoValue(boolean isStopped) throws Exception {
        cluster.whileKilled(0, () -> {
            write();
            Await.until("c has hints", () -> !files("hints/.*").isEmpty());
            if (isStopped) {
                cluster.whileKilled(C, () -> flipRandomBit("hints/.*"));
            } else {
                flipRandomBit("hints/.*");
            }
        });

        Await.until("a has caught up", () -> read(0, "READ one").equals(expected()));
        assertAllReplicasHaveAllValues();
    }

    /** Starts c. If it refuses because of the file, follows its advice and starts it with an empty data directory. */
    private void startOrReplace(Path file) throws Exception {
        cluster.start(C);
        try {
            cluster.awaitReady(C);
        } catch (IOException e) {
            assertThat(cluster.isRunning(C)).as("%s", e).isFalse();
            assertThat(e)
                    .hasMessageContaining(cluster.dataFolder(C).relativize(file).toString());
            MoreFiles.deleteDirectoryContents(cluster.dataFolder(C), RecursiveDeleteOption.ALLOW_INSECURE);
            cluster.restart(C);
        }
    }

    /** Reads each node's own copies, after a full repair has made c verify them. */
    private void assertAllReplicasHaveAllValues() throws Exception {
        for (int node = 0; node < 3; node++) {
            assertThat(read(node, "DEFAULT")).isEqualTo(expected());
        }
        Await.until("a repair succeeds", Duration.ofMinutes(2), () -> repair().contains("exit code 0"));
        for (int node = 0; node < 3; node++) {
            cluster.awaitReady(node);
            assertThat(read(node, "READ one")).isEqualTo(expected());
        }
    }

    private List<String> expected() {
        return IntStream.range(0, KEYS).mapToObj(this::valueOf).toList();
    }

    private List<@Nullable Object> read(int node, String level) {
        try (RespClient client = new RespClient(cluster.respPort(node))) {
            assertThat(client.run("MURMUR LEVEL " + level)).contains("OK");
            return client.pipeline(IntStream.range(0, KEYS)
                    .mapToObj(number -> List.of("GET", "account" + number))
                    .toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String repair() {
        return run("repair", "--full");
    }

    /** Runs a command on node a, and returns its output and exit code. */
    private String run(String... words) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        String http = "--http=127.0.0.1:" + cluster.httpPort(0);
        int exitCode = Main.run(writer, writer, ObjectArrays.concat(words, http));
        return output + "exit code " + exitCode;
    }

    private List<Path> files(String pattern) {
        Path data = cluster.dataFolder(C);
        // Unlike Files.walk, this tolerates files that the node deletes meanwhile.
        return Streams.stream(com.google.common.io.Files.fileTraverser().breadthFirst(data.toFile()))
                .filter(File::isFile)
                .map(File::toPath)
                .filter(file -> data.relativize(file).toString().matches(pattern))
                .sorted()
                .toList();
    }

    /** Flips a bit of a text in each SSTable that has it. */
    private void flipInSsTables(String text, int index, int bit) {
        for (Path file : files("tables/.*mapdb")) {
            String content = content(file);
            for (int at = content.indexOf(text); at >= 0; at = content.indexOf(text, at + 1)) {
                flip(file, at + index, bit);
            }
        }
    }

    /** Flips a bit of a byte that is not zero, because much of an SSTable or a log segment is unused. */
    private Path flipRandomBit(String kind) {
        List<Path> files = files(kind);
        Path file = files.get(random.nextInt(files.size()));
        String content = content(file);
        int[] used = IntStream.range(0, content.length())
                .filter(at -> content.charAt(at) != 0)
                .toArray();
        if (used.length == 0) {
            // A compaction has deleted the file.
            return flipRandomBit(kind);
        }
        flip(file, used[random.nextInt(used.length)], random.nextInt(Byte.SIZE));
        return file;
    }

    /** Returns the bytes of a file as characters, or nothing if it has been deleted. */
    private static String content(Path file) {
        try {
            return Files.readString(file, ISO_8859_1);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Flips a bit, unless the file has been deleted. */
    private static void flip(Path path, int offset, int bit) {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            file.read(one, offset);
            file.write(one.put(0, (byte) (one.get(0) ^ (1 << bit))).clear(), offset);
        } catch (NoSuchFileException ignored) {
            // A compaction has replaced the file.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
