package io.murmur.migration.psync;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.migration.data.MigrationException;
import io.murmur.migration.psync.TransactionReader.Position;
import io.murmur.migration.psync.TransactionReader.SourceTransaction;
import io.murmur.migration.redis.ScriptedRedis;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionReaderTest {
    private static final long START = 1000;

    @TempDir
    Path folder;

    private static byte[] stream(String... lines) {
        return ScriptedRedis.words(lines).getBytes(ISO_8859_1);
    }

    private static String text(SourceTransaction transaction) {
        return transaction.commands().stream()
                .map(command -> command.database() + ":"
                        + Arrays.stream(command.arguments())
                                .map(word -> new String(word, ISO_8859_1))
                                .collect(Collectors.joining(" ")))
                .collect(Collectors.joining("; "));
    }

    /** Appends one byte at a time to tiny files, and reads what is complete after each. */
    private List<String> read(String... lines) throws IOException {
        List<String> transactions = new ArrayList<>();
        try (StreamLog log = new StreamLog(folder, START, 7)) {
            TransactionReader reader = new TransactionReader(log);
            Position position = new Position(START, 0);
            for (byte next : stream(lines)) {
                log.append(ByteBuffer.wrap(new byte[] {next}));
                for (SourceTransaction read = reader.read(position); read != null; read = reader.read(position)) {
                    transactions.add(text(read));
                    position = read.end();
                    log.deleteBefore(position.offset());
                }
            }
            assertThat(position.offset()).isEqualTo(log.end());
        }
        return transactions;
    }

    @Test
    void returnsOnlyWholeTransactions() throws IOException {
        assertThat(read("SELECT 2", "MULTI", "INCR a", "SELECT 3", "PUBLISH c m", "INCR b", "EXEC", "ping", "DEL c"))
                .containsExactly("", "2:INCR a; 3:INCR b", "", "3:DEL c");
    }

    @Test
    void separatesCommandsWithoutKeysFromTheirTransaction() throws IOException {
        assertThat(read("MULTI", "INCR a", "FLUSHDB", "INCR b", "EXEC"))
                .containsExactly("0:INCR a", "0:FLUSHDB", "0:INCR b", "");
    }

    @ParameterizedTest
    @CsvSource({
        "XADD s MAXLEN = 9 LIMIT 5 1-1 limit 5, 0:XADD s MAXLEN = 9 1-1 limit 5",
        "XADD s NOMKSTREAM IDMP p i MINID 3 4-1 f *, 0:XADD s NOMKSTREAM MINID 3 4-1 f *",
        "XADD s IDMPAUTO p * f v, ''",
        "XTRIM s MINID = 3 LIMIT 5 ACKED, 0:XTRIM s MINID = 3 ACKED",
        "RESTORE-ASKING k 5 payload ABSTTL, 0:restore k 5 payload ABSTTL replace"
    })
    void rewritesFormsThatOnlyAMasterMaySend(String sent, String expected) throws IOException {
        assertThat(read(sent)).containsExactly(expected);
    }

    @Test
    void reopenedLogContinuesAtItsEnd() throws IOException {
        read("SET key value");
        try (StreamLog log = new StreamLog(folder, 0, 7)) {
            assertThat(log.start()).isGreaterThan(START);
            assertThat(log.end()).isEqualTo(START + stream("SET key value").length);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"\0\0\0", "*0\r\n", "*-1\r\n", "*1\r\n$1\r\nab\r\n", "*1\r\n$2147483648\r\n", "*2147483647\r\n*"
            })
    void rejectsBytesThatAreNotACommand(String bytes) throws IOException {
        try (StreamLog log = new StreamLog(folder, 0, 7)) {
            log.append(ISO_8859_1.encode(bytes));
            assertThatThrownBy(() -> new TransactionReader(log).read(new Position(0, 0)))
                    .isInstanceOf(MigrationException.class)
                    .hasMessageContaining("--replace");
        }
    }
}
