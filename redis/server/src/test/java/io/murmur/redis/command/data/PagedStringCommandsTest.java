package io.murmur.redis.command.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Limits;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commands on strings with many pages, which they fetch from a cold cache. */
class PagedStringCommandsTest {

    private static final long LAST_BIT = (1L << 32) - 1;
    private static final String NUMBERS =
            IntStream.range(0, 310_000).mapToObj(Integer::toString).collect(Collectors.joining(","));

    private final CommandLine redis = new CommandLine(Limits.DEFAULT.maxValueBytes());

    /** Runs commands that are separated by semicolons, and returns the last reply. */
    private String run(String commands) {
        String reply = "";
        for (String command : commands.split("; ", -1)) {
            reply = redis.execute(command);
        }
        return reply;
    }

    /** Stores a paged string in which each block is different. */
    private String fill(String key, int length) {
        String text = NUMBERS.substring(0, length);
        assertThat(CommandLine.text(redis.send(CommandRequest.of("APPEND", key, text))))
                .isEqualTo(Integer.toString(length));
        return text;
    }

    @Test
    void sparseBitmapHasTheMaximumLength() {
        run("SETBIT a " + LAST_BIT + " 1; SETBIT a 7 1; BITFIELD a SET u8 3000000000 255; SETBIT b 3000000001 1");

        assertThat(run("STRLEN a")).isEqualTo("536870912");
        assertThat(run("BITCOUNT a")).isEqualTo("10");
        assertThat(run("BITCOUNT a 3000000003 -1 BIT")).isEqualTo("6");
        assertThat(run("BITPOS a 1 1")).isEqualTo("3000000000");
        assertThat(run("BITPOS a 0 375000000")).isEqualTo("3000000008");
        assertThat(run("BITPOS a 0 " + LAST_BIT + " -1 BIT")).isEqualTo("-1");
        assertThat(run("BITRANGEINTARRAY a 3000000007 -1 BIT")).isEqualTo("[3000000007, " + LAST_BIT + "]");
        assertThat(run("GETRANGE a -2 -1")).isEqualTo("\"\\x00\\x01\"");
        assertThat(run("BITOP XOR c a b; BITCOUNT c")).isEqualTo("9");
        assertThat(run("BITOP AND c a b; BITPOS c 1")).isEqualTo("3000000001");
        assertThat(run("STRLEN c")).isEqualTo("536870912");
        assertThat(run("SETBIT a " + (LAST_BIT + 1) + " 1")).contains("out of range");
        assertThat(run("APPEND a x")).contains("exceeds maximum allowed size");
    }

    @Test
    void invertedBitmapStaysSparse() {
        run("SETBIT a 799999999 1; SETBIT a 12345678 1; BITOP NOT b a");
        long before = redis.keyspace.fetchedPages();

        assertThat(run("BITCOUNT b")).isEqualTo("799999998");
        assertThat(redis.keyspace.fetchedPages() - before).isLessThan(30);
        assertThat(run("BITPOS b 0")).isEqualTo("12345678");
        assertThat(run("SETBIT b 900000000 0; BITCOUNT b 99999999 -1")).isEqualTo("7");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "STRLEN s",
                "GETBIT s 9000000",
                "SETBIT s 9000000 1",
                "BITFIELD s INCRBY u8 9000001 1 GET i64 200",
                "GETRANGE s 1000000 1000100",
                "SETRANGE s 1000000 text",
                "APPEND s text",
                "BITCOUNT s 1000000 1000100",
                "BITPOS s 1 1000000 1000100",
                "SET s other IFEQ text"
            })
    void commandFetchesOnlyWhatItTouches(String command) {
        fill("s", 2_000_000);
        long before = redis.keyspace.fetchedPages();
        assertThat(run(command)).doesNotContain("(error)");
        assertThat(redis.keyspace.fetchedPages() - before).isLessThanOrEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET s",
                "GETRANGE s 0 -1",
                "GETDEL s",
                "GETEX s EX 100",
                "GETSET s new",
                "SET s new GET",
                "MGET none s",
                "COPY s t; DEL s; GET t",
                "RENAME s t; GET t",
                "RPUSH list \"\"; SORT list BY nosort GET s*",
                "EVAL \"return redis.call('GET', 's')\" 0",
                "MULTI; SETBIT s 0 1; SETBIT s 0 0; GET s; DEL s; EXEC"
            })
    void commandReturnsTheWholeString(String commands) {
        String text = fill("s", 300_000);
        assertThat(run(commands).contains('"' + text + '"')).isTrue();
    }

    @Test
    void mgetFetchesThePagesOfAllKeysTogether() {
        StringBuilder command = new StringBuilder("MGET");
        for (int key = 0; key < 20; key++) {
            fill("s" + key, 40_000);
            command.append(" s").append(key);
        }
        long before = redis.keyspace.fetchRounds();
        assertThat(run(command.toString()).length()).isGreaterThan(20 * 40_000);
        assertThat(redis.keyspace.fetchRounds() - before).isLessThanOrEqualTo(2);
    }

    @Test
    void longReplyIsReadWhileItIsSent() {
        run("SETBIT s " + LAST_BIT + " 1");
        assertThat(redis.send(CommandRequest.of("GET", "s")))
                .isInstanceOfSatisfying(
                        Reply.Streamed.class, reply -> assertThat(reply.size()).isEqualTo(512 << 20));
    }

    @ParameterizedTest
    @ValueSource(strings = {"DIGEST s", "DUMP s", "EVAL \"return redis.call('GET', 's')\" 0"})
    void commandThatNeedsTheWholeStringInMemoryHasALimit(String command) {
        run("SETBIT s " + LAST_BIT + " 1");
        assertThat(run(command)).startsWith("(error)").contains("64 MiB");
    }

    @ParameterizedTest
    @ValueSource(ints = {40_000, 100_000_000})
    void paddedHyperLogLogIsCorrupt(int length) {
        run("PFADD h a; SETRANGE h " + length + " x");
        for (String command : List.of("PFCOUNT h", "PFCOUNT other h", "PFMERGE other h")) {
            assertThat(run(command)).contains("INVALIDOBJ");
        }
    }

    @Test
    void pagedStringBehavesLikeItsFlatCopy() {
        String text = fill("paged", 100_000);
        run("SET flat " + text);
        for (String command : List.of(
                "TYPE #",
                "OBJECT ENCODING #",
                "DIGEST #",
                "INCR #",
                "INCRBYFLOAT # 1",
                "PFADD # a",
                "LLEN #",
                "BITCOUNT #",
                "DUMP #",
                "DELEX # IFNE " + text,
                "DELIFEQ # " + text)) {
            assertThat(run(command.replace("#", "paged"))).isEqualTo(run(command.replace("#", "flat")));
        }
    }
}
