package io.murmur.migration.redis;

import static io.murmur.migration.redis.ScriptedRedis.NIL;
import static io.murmur.migration.redis.ScriptedRedis.array;
import static io.murmur.migration.redis.ScriptedRedis.bulk;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RdbDialect;
import io.murmur.redis.rdb.RedisValue;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Reads keys from servers that behave like hosted services. */
class HostedSourcesTest {

    private static final DatabaseKey A = new DatabaseKey(0, new byte[] {'a'});
    private static final DatabaseKey B = new DatabaseKey(0, new byte[] {'b'});

    @AutoClose
    private final ScriptedRedis server = new ScriptedRedis();

    @AutoClose
    private final RedisSource source = new RedisSource(server.address(), RedisLogin.NONE);

    @AutoClose
    private final RedisDataset dataset = new RedisDataset(source, KeyFilter.ALL);

    private static String payload() throws DumpException {
        return bulk(new String(DumpPayload.write(new RedisValue.Text(new byte[1]), RdbDialect.REDIS_7_0), ISO_8859_1));
    }

    @Test
    void readsEachKeyAloneAfterCrossSlot() throws Exception {
        server.on(
                "EXEC",
                "-CROSSSLOT Keys in request don't hash to the same slot\r\n",
                array(payload(), ":-1\r\n"),
                array(NIL, ":-2\r\n"));

        assertThat(dataset.read(List.of(A, B)))
                .map(state -> state.value() != null)
                .containsExactly(true, false);
        assertThat(server.received("EXEC")).hasSize(3);
    }

    @Test
    void readsExactExpiryFromRedis6() throws Exception {
        String before = array(bulk("2000000000"), bulk("1999"));
        String after = array(bulk("2000000000"), bulk("2001"));
        server.on("INFO server", bulk("redis_version:6.0.14"));
        server.on("EXEC", array(payload(), before, ":500\r\n", after), array(payload(), after, ":500\r\n", after));

        assertThat(dataset.read(List.of(A)).getFirst().expiresAtMillis()).isEqualTo(2_000_000_000_502L);
    }
}
