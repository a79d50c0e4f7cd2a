package io.murmur.benchmarks.cost;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.VerifyException;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.fixtures.OriginalRedis;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;

/** Runs the loads and their verification against Redis. */
@Tag("redis")
class TransactionLoadsTest {
    private static final BullMq BULL_MQ = new BullMq();

    private static OriginalRedis server;
    private static Jedis redis;

    private TransactionLoads loads;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        server = OriginalRedis.start(Path.of("redis-server"), folder);
        redis = ClusterOptions.connectRedis(server.port());
    }

    @AfterAll
    static void stop() {
        BULL_MQ.close();
        redis.close();
        server.close();
    }

    @BeforeEach
    void reset() {
        loads = new TransactionLoads(Server.of("Redis", server), BULL_MQ, Duration.ofMillis(1));
        redis.aclSetUser("default", "+@all");
        redis.flushAll();
    }

    static List<Row<TransactionLoads>> rows() {
        return TransactionLoads.ROWS;
    }

    static Stream<Row<TransactionLoads>> rowsWithIncrOrMset() {
        return rows().stream().filter(row -> row.name().matches("incr|mset|multi|bullmq-add"));
    }

    @ParameterizedTest
    @MethodSource("rows")
    void completesCallsWithoutErrors(Row<TransactionLoads> row) throws Exception {
        Sample sample = row.load().measure(loads);

        assertThat(sample.callsPerSecond()).isPositive();
        assertThat(sample.errors()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("rowsWithIncrOrMset")
    void countsRejectedCallsAsErrors(Row<TransactionLoads> row) throws Exception {
        redis.aclSetUser("default", "-incr", "-mset");

        Sample sample = row.load().measure(loads);

        assertThat(sample.callsPerSecond()).isZero();
        assertThat(sample.errors()).isNotEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"SET", "INCR", "HINCRBY", "HSET", "RPUSH", "XADD", "ZADD"})
    void detectsLostWriteAndUnknownWrite(Command command) throws IOException {
        WriteLog log = new WriteLog();
        log.multi(redis, List.of(new Write(command, "key", 1)));
        log.verify(redis);

        new WriteLog().multi(redis, List.of(new Write(command, "key", 2)));
        assertThatThrownBy(() -> log.verify(redis)).isInstanceOf(VerifyException.class);

        redis.del("key");
        assertThatThrownBy(() -> log.verify(redis)).isInstanceOf(VerifyException.class);
    }

    @Test
    void detectsUnknownJobAfterAdding() {
        redis.rpush("bull:queue:wait", "unknown");

        assertThatThrownBy(() -> BULL_MQ.add(loads.server(), "queue", Duration.ZERO))
                .isInstanceOf(VerifyException.class)
                .hasMessage("2 jobs are waiting after 1 were acknowledged and 0 failed");
    }

    @Test
    void detectsFailedJobAfterDraining() {
        redis.zadd("bull:queue:failed", 0, "unknown");

        assertThatThrownBy(() -> BULL_MQ.drain(loads.server(), List.of(server.port()), "queue", 1))
                .isInstanceOf(VerifyException.class)
                .hasMessageContaining("failed=1");
    }
}
