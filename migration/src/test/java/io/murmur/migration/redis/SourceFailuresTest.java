package io.murmur.migration.redis;

import static io.murmur.migration.redis.ScriptedRedis.DISCONNECT;
import static io.murmur.migration.redis.ScriptedRedis.NIL;
import static io.murmur.migration.redis.ScriptedRedis.OK;
import static io.murmur.migration.redis.ScriptedRedis.array;
import static io.murmur.migration.redis.ScriptedRedis.bulk;
import static io.murmur.migration.redis.ScriptedRedis.words;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.migration.BitFlips;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.data.StateFiles;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Finds, reads, writes and pauses scripted servers that fail or disagree. */
class SourceFailuresTest {
    private static final DatabaseKey KEY = new DatabaseKey(0, "key".getBytes(UTF_8));
    private static final RedisValue VALUE = new RedisValue.Text("value".getBytes(UTF_8));
    private static final String DUMP = bulk(new String(DumpPayload.write(VALUE), ISO_8859_1));

    @AutoClose
    private final ScriptedRedis master = new ScriptedRedis();

    @AutoClose
    private final RedisSource source = new RedisSource(master.address(), RedisLogin.NONE);

    @AutoClose
    private final ScriptedRedis other = new ScriptedRedis();

    @AutoClose
    private final RedisDataset dataset = new RedisDataset(source, KeyFilter.ALL);

    /** Makes {@code master} own all slots, and gives {@code other} these flags and this master ID. */
    private void formCluster(String otherRole) {
        master.on("INFO default", bulk("cluster_enabled:1"));
        master.on(
                "CLUSTER NODES",
                bulk("a " + master.address() + " myself,master - 0 0 1 connected 0-16383\nb " + other.address() + " "
                        + otherRole + " 0 0 1 connected"));
    }

    @ParameterizedTest
    @CsvSource({
        "NOAUTH Authentication required, Give its password",
        "ERR unknown command, needs this command",
        "NOPERM no permissions to run the 'info' command, rule +info",
        "NOPERM no permissions to access a channel, rule allchannels",
        "NOPERM no permissions to access a key, rule ~*"
    })
    void permanentErrorSaysWhatToDo(String error, String advice) {
        master.on("INFO", "-" + error + "\r\n");
        assertThatThrownBy(source::shards)
                .isInstanceOf(MigrationException.class)
                .hasMessageContainingAll(master.address().toString(), advice);
    }

    @Test
    void retriesOnceIfAnOldConnectionFails() throws IOException {
        master.on("INFO replication", DISCONNECT, bulk("role:master"), DISCONNECT);
        assertThat(source.masters()).containsExactly(master.address());
        assertThatThrownBy(source::masters).isExactlyInstanceOf(IOException.class);
        assertThat(master.received("INFO replication")).hasSize(4);
    }

    @Test
    void findsTheClusterAfterARestartWithoutTheGivenNode(@TempDir Path folder) throws IOException {
        formCluster("slave a");
        source.recordNodesIn(folder.resolve("nodes"));
        assertThat(source.masters()).containsExactly(master.address());
        master.on("", DISCONNECT);
        other.on("CLUSTER NODES", bulk("b " + other.address() + " myself,master - 0 0 2 connected 0-16383"));

        try (RedisSource restarted = new RedisSource(master.address(), RedisLogin.NONE)) {
            restarted.recordNodesIn(folder.resolve("nodes"));
            assertThat(restarted.masters()).containsExactly(other.address());
        }
    }

    @Test
    void usesTheReachableSentinelWithTheNewestConfiguration() throws IOException {
        master.on("SENTINEL", words("old 1"));
        master.on("SENTINEL MASTER", words("config-epoch 9"));
        other.on("SENTINEL", words("new 1"));
        other.on("SENTINEL MASTER", words("config-epoch 10"));

        try (SentinelGroup group =
                new SentinelGroup(List.of(master.address(), other.address()), "name", RedisLogin.NONE)) {
            assertThat(group.master()).hasToString("new:1");
            other.on("", DISCONNECT);
            assertThat(group.master()).hasToString("old:1");
            master.on("SENTINEL", NIL);
            assertThatThrownBy(group::master)
                    .isInstanceOf(MigrationException.class)
                    .hasMessageContaining("no master named 'name'");
        }
    }

    @Test
    void readFollowsAKeyThatIsMoving() throws IOException {
        formCluster("master -");
        master.on("DUMP", "-ASK 1 " + other.address() + "\r\n");
        other.on("EXEC", array(DUMP, ":5000\r\n"));

        assertThat(dataset.read(List.of(KEY)))
                .usingRecursiveComparison()
                .isEqualTo(List.of(new RedisKeyState(KEY, VALUE, 5000)));
        assertThat(other.received("")).containsSequence("ASKING", "MULTI", "DUMP key");
        assertThat(dataset.readAtOffsets(master.address(), List.of(KEY))).isEmpty();
    }

    @Test
    void endlessRedirectionIsATemporaryFailure() {
        formCluster("master -");
        master.on("DUMP", "-MOVED 1 " + other.address() + "\r\n");
        other.on("DUMP", "-MOVED 1 " + master.address() + "\r\n");
        assertThatThrownBy(() -> dataset.read(List.of(KEY)))
                .isExactlyInstanceOf(IOException.class)
                .hasMessageContaining("MOVED");
    }

    @Test
    void damagedDumpNamesItsKey() {
        master.on("EXEC", array(bulk("damaged"), ":-1\r\n"));
        assertThatThrownBy(() -> dataset.read(List.of(KEY)))
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining(KEY.toString());
    }

    @Test
    void rejectsAnOffsetFromADemotedMaster() {
        master.on("EXEC", array(bulk("role:slave"), DUMP, ":-1\r\n"));
        assertThatThrownBy(() -> dataset.readAtOffsets(master.address(), List.of(KEY)))
                .hasMessageContaining("no longer a master");
    }

    @Test
    void neverWritesToDatabase0InsteadOfAMissingDatabase() throws IOException {
        master.on("INFO server", bulk("redis_version:7.0.15"));
        master.on("SELECT 3", "-ERR DB index is out of range\r\n");
        DatabaseKey key = new DatabaseKey(3, KEY.name());

        dataset.write(List.of(RedisKeyState.absent(key)));
        assertThatThrownBy(() -> dataset.write(List.of(new RedisKeyState(key, VALUE, 5000))))
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("out of range");
        assertThat(master.received("DEL")).isEmpty();
        assertThat(master.received("RESTORE")).isEmpty();
    }

    @Test
    void failedStepOfALargeWriteKeepsTheOldValue() {
        master.on("INFO server", bulk("redis_version:7.0.15"));
        master.on("RPUSH", OK, "-OOM command not allowed\r\n");
        RedisValue list = new RedisValue.Elements(Collections.nCopies(150, new byte[1]));

        try (RedisDataset stepwise = new RedisDataset(source, KeyFilter.ALL, 1)) {
            assertThatThrownBy(() -> stepwise.write(List.of(new RedisKeyState(KEY, list, 5000))))
                    .isExactlyInstanceOf(IOException.class)
                    .hasMessageContaining("OOM");
        }
        assertThat(master.received("RENAME")).isEmpty();
        assertThat(master.received("PEXPIRE murmur:restore:")).isNotEmpty();
    }

    @Test
    void scanDoesNotReuseItsCursorOnANewConnection() {
        master.on("INFO keyspace", bulk("db0:keys=2"));
        master.on("SCAN", array(bulk("7"), words("key")), DISCONNECT, array(bulk("0"), array()));
        List<DatabaseKey> found = new ArrayList<>();
        assertThatThrownBy(() -> dataset.scan(found::addAll)).isExactlyInstanceOf(IOException.class);
        assertThat(found).containsExactly(KEY);
    }

    @Test
    void failedPauseResumesTheOtherServers() {
        formCluster("slave a");
        other.on("CLIENT PAUSE", "-NOPERM no permissions to run the 'client|pause' command\r\n");
        assertThatThrownBy(() -> new SourcePause(source).pause(Duration.ofSeconds(1)))
                .hasMessageContaining("+client|pause");
        assertThat(master.received("CLIENT")).containsSubsequence("CLIENT PAUSE 1000 WRITE", "CLIENT UNPAUSE");
    }

    @Test
    void resumesTheReplicaEvenIfItsMasterFails() throws IOException {
        formCluster("slave a");
        SourcePause pause = new SourcePause(source);
        pause.pause(Duration.ofSeconds(1));
        master.on("CLIENT UNPAUSE", DISCONNECT);

        assertThatThrownBy(pause::resume).hasMessageContaining(master.address().toString());
        assertThat(other.received("CLIENT UNPAUSE")).hasSize(1);
    }

    @Test
    void rejectsNodeAddressesWithAFlippedBit(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("cluster-nodes");
        StateFiles.replace(file, master.address().toString());
        BitFlips.assertRejected(file, "Delete it", () -> source.recordNodesIn(file));
    }

    @Test
    void deletesNoLibraryAfterABitFlipInTheNames(@TempDir Path folder) throws IOException {
        Path names = folder.resolve("libraries");
        master.on("FUNCTION LIST", array(words("library_name own library_code a")));
        Map<String, byte[]> libraries = Map.of("own", "a".getBytes(UTF_8));

        try (RedisConnection connection = source.connect(master.address())) {
            FunctionLibraries.write(libraries, connection, names);
            BitFlips.assertRejected(names, "Delete it", () -> FunctionLibraries.write(libraries, connection, names));
        }
        assertThat(master.received("FUNCTION DELETE")).isEmpty();
    }

    @Test
    void deletesOnlyItsOwnLibrariesEvenAfterAFailedCopy(@TempDir Path folder) throws IOException {
        Path names = folder.resolve("libraries");
        master.on(
                "FUNCTION LIST",
                array(),
                array(words("library_name own library_code a"), words("library_name foreign library_code b")));
        master.on("FUNCTION LOAD REPLACE invalid", "-ERR syntax\r\n");
        Map<String, byte[]> libraries = Map.of("own", "a".getBytes(UTF_8), "broken", "invalid".getBytes(UTF_8));

        try (RedisConnection connection = source.connect(master.address())) {
            assertThatThrownBy(() -> FunctionLibraries.write(libraries, connection, names))
                    .isInstanceOf(MigrationException.class)
                    .hasMessageContaining("'broken'");
            FunctionLibraries.write(Map.of(), connection, names);
        }
        assertThat(master.received("FUNCTION DELETE")).containsExactly("FUNCTION DELETE own");
    }
}
