package io.murmur.migration.psync;

import static io.murmur.migration.redis.ScriptedRedis.DISCONNECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.StateFiles;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.ScriptedRedis;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicationLinkTest {
    private static final String MARK = "0123456789012345678901234567890123456789";
    private static final String FULL_RESYNC = "+FULLRESYNC history 100\r\n";

    @AutoClose
    private final ScriptedRedis master = new ScriptedRedis();

    @AutoClose
    private final ReplicationLink link;

    @TempDir
    Path folder;

    ReplicationLinkTest() throws IOException {
        link = new ReplicationLink(master.address(), RedisLogin.NONE.openSocket(master.address()));
    }

    private String download(String reply) throws IOException {
        master.on("PSYNC ? -1", reply);
        assertThat(link.start(RedisLogin.NONE, null, 0)).isEqualTo(new ReplicationLink.Start("history", 100, true));
        Path file = folder.resolve("snapshot");
        link.download(file, bytes -> {});
        return StateFiles.readText(file, "");
    }

    @Test
    void skipsKeepAlivesAndLeavesTheBytesAfterTheSnapshot() throws IOException {
        assertThat(download("\n\n" + FULL_RESYNC + "\n\n$5\r\nREDIS*" + DISCONNECT))
                .isEqualTo("REDIS");
        byte[] buffer = new byte[2];
        assertThat(link.read(buffer)).isOne();
        assertThat(buffer).startsWith('*');
        assertThatThrownBy(() -> link.read(buffer)).isInstanceOf(EOFException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5000})
    void removesOnlyTheEndMarkFromASnapshotOfUnknownLength(int partialMarks) throws IOException {
        String snapshot = (MARK.substring(1) + "x").repeat(partialMarks);
        assertThat(download(FULL_RESYNC + "$EOF:" + MARK + "\r\n" + snapshot + MARK))
                .isEqualTo(snapshot);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "$5", "$5\r\nREDI", "$EOF:" + MARK + "\r\nREDIS0123456789"})
    void rejectsTruncatedSnapshot(String sent) {
        assertThatThrownBy(() -> download(FULL_RESYNC + sent + DISCONNECT)).isInstanceOf(EOFException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-ERR BGSAVE failed", "$-1", "$EOF:short", "$99999999999999999999"})
    void rejectsMalformedSnapshotHeader(String header) {
        assertThatThrownBy(() -> download(FULL_RESYNC + header + "\r\n"))
                .isExactlyInstanceOf(IOException.class)
                .hasMessageEndingWith(header);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"LOADING Redis is loading the dataset in memory", "NOMASTERLINK Can't SYNC", "ERR BGSAVE failed"
            })
    void busyMasterIsATemporaryFailure(String error) {
        assertThatThrownBy(() -> download("-" + error + "\r\n"))
                .isExactlyInstanceOf(IOException.class)
                .hasMessageEndingWith(error);
    }

    @ParameterizedTest
    @CsvSource({
        "PSYNC, NOPERM no permissions",
        "PSYNC, ERR command is disabled",
        "PSYNC, ERR Command is not available",
        "PSYNC, Command disallowed",
        "REPLCONF, ERR unknown command"
    })
    void suggestsScanningIfReplicationIsForbidden(String command, String error) {
        master.on(command, "-" + error + "\r\n");
        assertThatThrownBy(() -> link.start(RedisLogin.NONE, null, 0))
                .isInstanceOf(PsyncForbiddenException.class)
                .hasMessageContainingAll(error, "--scan");
    }

    @Test
    void errorOfEveryCommandIsATemporaryFailure() {
        master.on("", "-ERR max number of clients reached\r\n");

        assertThatThrownBy(() -> link.start(RedisLogin.NONE, null, 0)).isExactlyInstanceOf(IOException.class);
    }

    @Test
    void probeAsksForNoSnapshotAndReportsARefusal() throws IOException {
        Map<String, String> info = Map.of("master_replid", "history", "master_repl_offset", "100");
        master.on("PSYNC history 101", "+CONTINUE history\r\n", "-ERR Command disallowed\r\n");

        PsyncProbe.run(master.address(), RedisLogin.NONE, info);

        assertThatThrownBy(() -> PsyncProbe.run(master.address(), RedisLogin.NONE, info))
                .isInstanceOf(PsyncForbiddenException.class);
    }

    @Test
    void wrongPasswordDoesNotMeanThatReplicationIsForbidden() {
        master.on("AUTH default secret", "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
        assertThatThrownBy(() -> link.start(new RedisLogin(null, null, "secret"), null, 0))
                .isExactlyInstanceOf(MigrationException.class)
                .hasMessageContaining("rejected the login of user default")
                .hasMessageNotContaining("secret");
    }

    @Test
    void continuesAtTheNextByteEvenIfTheVersionOptionIsRejected() throws IOException {
        master.on("REPLCONF version", "-ERR Unrecognized REPLCONF option: version\r\n");
        master.on("PSYNC old 101", "+CONTINUE new\r\n");
        assertThat(link.start(RedisLogin.NONE, "old", 100)).isEqualTo(new ReplicationLink.Start("new", 100, false));
    }
}
