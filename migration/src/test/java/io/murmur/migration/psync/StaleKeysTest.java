package io.murmur.migration.psync;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.redis.RedisConnection;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StaleKeysTest {
    private static final long NOW = 100;

    /** Each key of a command has one uppercase letter. The time 50 has passed, and 900 has not. */
    @ParameterizedTest
    @CsvSource({
        "set A v pxat 50; pexpireat A 900, A",
        "set A v pxat 50; persist A, A",
        "set A v nx pxat 50; incr A, A",
        "set A v pxat 50; set A w keepttl, A",
        "msetex 2 A v B v pxat 50; append B w, B",
        "set A v pxat 50; del A; incr A, ''",
        "set A v pxat 50; set A w pxat 900; incr A, ''",
        "set A v pxat 50; mset A w; incr A, ''",
        "set A v ifeq pxat; incr A, ''",
        "pexpireat A 900; pexpireat A 950; persist A, ''",
        "pexpireat A 50; zunionstore B 2 A C; bitop and D B E, BD",
        "hsetex A fields 1 pxat 3 pxat 50; hsetex A fields 1 g 1 pxat 900; hpersist A fields 1 pxat, A",
        "pexpireat A 50; lmove A B left left; sort B store C; incr D, ABC",
        "pexpireat A 50; rpush A x; del A B, A",
        "hsetex A pxat 50 fields 1 f v; hincrby A f 1, A",
        "hsetex A pxat 50 fields 1 f v; hpersist A fields 1 f, A",
        "hpexpireat A 50 fields 2 f g; hincrby A h 1; hdel A g; hset A f v; hincrby A f 1; hincrby A g 1, ''",
        "hpexpireat A 50 fields 1 f; hpexpireat A 900 fields 1 g; rename A B; hincrby B g 1, ''",
        "hpexpireat A 50 fields 1 f; hpexpireat A 900 fields 1 g; rename A B; hincrby B f 1, B",
        "hpexpireat A 50 fields 1 f; hpexpireat A 900 fields 1 g; copy A B; hpersist B fields 1 f, B",
        "hpexpireat A 50 fields 1 f; rename A B, AB",
        "pexpireat A 900; hpexpireat A 50 fields 1 f; hset A g v, A"
    })
    void marksKeysWhoseCommandsNeededAnExpiredValue(String commands, String expected) throws IOException {
        StaleKeys stale = new StaleKeys(KeyFilter.ALL);
        for (String line : commands.split("; ")) {
            List<String> words = List.of(line.split(" "));
            stale.applied(
                    SourceCommand.of(0, RedisConnection.command(words.toArray())),
                    words.stream()
                            .filter(word -> word.matches("[A-Z]"))
                            .map(word -> new DatabaseKey(0, word.getBytes(ISO_8859_1)))
                            .toList(),
                    NOW);
            stale.expiries().removeBefore(50);
            stale = savedAndRead(stale);
        }

        assertThat(stale.next(10).stream()
                        .map(key -> new String(key.name(), ISO_8859_1))
                        .collect(Collectors.joining()))
                .isEqualTo(expected);
    }

    private static StaleKeys savedAndRead(StaleKeys stale) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        stale.writeTo(new DataOutputStream(bytes));
        StaleKeys read = new StaleKeys(KeyFilter.ALL);
        read.readFrom(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
        return read;
    }
}
