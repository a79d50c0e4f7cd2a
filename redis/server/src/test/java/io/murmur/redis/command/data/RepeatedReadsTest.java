package io.murmur.redis.command.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a short request cannot exhaust the heap by reading the same data many times. */
class RepeatedReadsTest {

    private static final String LARGE = "x".repeat(1_000_000);

    private final CommandLine redis = new CommandLine();

    private Reply send(String command) {
        return redis.send(CommandRequest.of(command.split(" ")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"HMGET hash f f", "HGETEX hash EX 100 FIELDS 2 f f"})
    void repeatedFieldSharesItsValue(String command) {
        send("HSET hash f " + LARGE);
        List<? extends Reply> values = ((Reply.Array) send(command)).items();

        assertThat(values.stream()
                        .map(value -> ((Reply.Bulk) value).bytes())
                        .distinct()
                        .count())
                .isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTL hash", "HGETEX hash EX 200", "HEXPIRE hash 200", "HPERSIST hash", "HGETDEL hash"})
    void repeatedExpiringFieldIsNotCopiedEachTime(String command) {
        send("HSETEX hash EX 100 FIELDS 1 f " + LARGE);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        assertThat(send(command + " FIELDS 500" + " f".repeat(500))).isInstanceOf(Reply.Array.class);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(100L * LARGE.length());
    }

    @Test
    void repeatedFieldIsDeletedOnce() {
        send("HSET hash f v other " + LARGE);

        assertThat(redis.execute("HGETDEL hash FIELDS 2 f f")).isEqualTo("[\"v\", nil]");
    }

    @Test
    void sortLimitsFieldsOfPagedHashes() {
        send("HSET hash1 f " + LARGE);
        send("RPUSH list" + " 1".repeat(70));

        assertThat(send("SORT list GET hash*->f").toString()).contains("patterns exceed");
    }

    @Test
    void transactionLimitsItsReplies() {
        send("SET large " + LARGE);
        send("MULTI");
        send("SET written 1");
        for (int i = 0; i < 140; i++) {
            send("GET large");
        }

        assertThat(send("EXEC").toString()).contains("exceed 128 MiB");
        assertThat(redis.execute("EXISTS written")).isEqualTo("0");
    }
}
