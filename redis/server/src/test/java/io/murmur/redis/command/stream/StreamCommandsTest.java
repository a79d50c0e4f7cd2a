package io.murmur.redis.command.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.redis.command.data.CommandLine;
import io.murmur.redis.command.data.Transcript;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandTable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the stream behaviour that the differential test cannot compare: time, limits, writes and tiny pages. */
class StreamCommandsTest {

    private final Transcript transcript = new Transcript();
    private final CommandLine commands = transcript.commands;

    @BeforeEach
    void useTinyPages() {
        commands.keyspace.useTinyPages();
    }

    private void fill(int count) {
        commands.execute("XGROUP CREATE s g 0 MKSTREAM");
        for (int i = 1; i <= count; i++) {
            commands.execute("XADD s " + i + " n " + i);
        }
    }

    @Test
    void claimsOnlyIdleEntriesAndDropsDeletedOnes() {
        fill(40);
        commands.execute("XREADGROUP GROUP g a COUNT 2 STREAMS s >");
        commands.keyspace.advanceClock(500);
        commands.execute("XREADGROUP GROUP g a STREAMS s >");
        transcript.check("""
                > XDEL s 30
                1
                > XREADGROUP GROUP g a COUNT 1 STREAMS s 29
                [["s", [["30-0", nil]]]]
                > XPENDING s g IDLE 500 - + 10
                [["1-0", "a", 500, 1], ["2-0", "a", 500, 1]]
                > XCLAIM s g b 501 1
                []
                > XAUTOCLAIM s g b 500 3 COUNT 1
                ["13-0", [], []]
                > XAUTOCLAIM s g b 500 0
                ["0-0", [["1-0", ["n", "1"]], ["2-0", ["n", "2"]]], ["30-0"]]
                > XPENDING s g
                [39, "1-0", "40-0", [["a", "37"], ["b", "2"]]]
                """);
    }

    @Test
    void claimTakesReleasedThenIdleThenNewEntries() {
        fill(7);
        commands.execute("XREADGROUP GROUP g a COUNT 5 STREAMS s >");
        commands.keyspace.advanceClock(100);
        commands.execute("XCLAIM s g a 0 1 JUSTID");
        commands.execute("XNACK s g SILENT IDS 2 5 4");
        commands.execute("XDEL s 2");
        commands.keyspace.advanceClock(100);
        assertThat(commands.execute("XREADGROUP GROUP g b COUNT 2 CLAIM 200 STREAMS s >"))
                .matches(".*5-0.*, 0].*4-0.*, 0]]]]");
        transcript.check("""
                > XREADGROUP GROUP g b COUNT 2 CLAIM 200 STREAMS s >
                [["s", [["3-0", ["n", "3"], 200, 1], ["6-0", ["n", "6"], 0, 0]]]]
                > XREADGROUP GROUP g b COUNT 1 CLAIM 100 STREAMS s >
                [["s", [["1-0", ["n", "1"], 100, 1]]]]
                > XPENDING s g - 3 10
                [["1-0", "b", 0, 2], ["2-0", "a", 200, 1], ["3-0", "b", 0, 2]]
                """);
    }

    @Test
    void claimThatFindsNothingDoesNotWrite() {
        fill(3);
        commands.execute("XREADGROUP GROUP g a CLAIM 100 STREAMS s >");
        commands.execute("XDEL s 1 2 3");
        commands.keyspace.advanceClock(100);
        assertThat(commands.execute("XREADGROUP GROUP g a CLAIM 100 STREAMS s >"))
                .isEqualTo("nil");
        int[] atomicOperations = {0};
        commands.keyspace.beforeChange("s", 1, () -> atomicOperations[0]++);
        assertThat(commands.execute("XREADGROUP GROUP g a CLAIM 100 STREAMS s >"))
                .isEqualTo("nil");
        assertThat(atomicOperations).containsExactly(0);
    }

    @Test
    @Tag("soak")
    void approximateTrimmingSkipsLimitedNumberOfPendingEntries() {
        Transcript withLargePages = new Transcript();
        withLargePages.commands.execute("XGROUP CREATE s g 0 MKSTREAM");
        for (int i = 1; i <= 10_001; i++) {
            withLargePages.commands.execute("XADD s " + i + " n 1");
        }
        withLargePages.commands.execute("XREADGROUP GROUP g a STREAMS s >");
        withLargePages.check("""
                > XACK s g 10001
                1
                > XTRIM s MAXLEN ~ 0 ACKED
                0
                > XACK s g 10000
                1
                > XTRIM s MAXLEN ~ 0 LIMIT 1 ACKED
                1
                > XTRIM s MAXLEN 0 ACKED
                1
                """);
    }

    @Test
    void releasedEntriesHaveNoVisibleConsumer() {
        fill(2);
        transcript.check("""
                > XNACK s g FATAL IDS 2 2 9 FORCE
                1
                > XPENDING s g
                [1, "2-0", "2-0", []]
                > XINFO CONSUMERS s g
                []
                > XGROUP CREATECONSUMER s g murmur:released
                (error) ERR the name 'murmur:released' is reserved; use another name
                > XGROUP DELCONSUMER s g murmur:released
                (error) ERR the name 'murmur:released' is reserved; use another name
                """);
        assertThat(commands.execute("XINFO STREAM s FULL")).contains("\"nacked-count\", 1");
    }

    @Test
    void dumpAndRestorePreserveReleasedEntriesAndTheirOrder() {
        fill(3);
        commands.execute("XREADGROUP GROUP g a STREAMS s >");
        commands.execute("XNACK s g FAIL IDS 3 1 3 1");
        commands.execute("RESTORE t 0 " + commands.execute("DUMP s"));
        assertThat(commands.execute("XINFO STREAM t FULL")).isEqualTo(commands.execute("XINFO STREAM s FULL"));

        commands.execute("XNACK t g FAIL IDS 1 2");
        assertThat(commands.execute("XREADGROUP GROUP g b CLAIM 1 STREAMS t >")).matches(".*3-0.*1-0.*2-0.*");
    }

    @Test
    void rejectsIdempotentProducers() {
        assertThat(commands.execute("XADD s IDMP producer 1 * a b")).contains("not supported", "option IDMP");
    }

    @Test
    void idlePollingChangesStreamOncePerInterval() {
        fill(0);
        commands.execute("XGROUP CREATECONSUMER s g a");
        int[] atomicOperations = {0};
        commands.keyspace.beforeChange("s", 1, () -> atomicOperations[0]++);
        commands.keyspace.advanceClock(ConsumerGroup.SEEN_INTERVAL_MILLIS - 1);
        assertThat(commands.execute("XREADGROUP GROUP g a STREAMS s >")).isEqualTo("nil");
        assertThat(commands.execute("XREADGROUP GROUP g a STREAMS s 0")).isEqualTo("[[\"s\", []]]");
        assertThat(atomicOperations).containsExactly(0);

        commands.keyspace.advanceClock(1);
        commands.execute("XREADGROUP GROUP g a STREAMS s >");
        assertThat(atomicOperations).containsExactly(1);
        assertThat(commands.execute("XINFO CONSUMERS s g")).contains("\"idle\", 0, \"inactive\", -1");
    }

    @Test
    void deliversNothingIfOneOfSeveralGroupsIsMissing() {
        fill(1);
        assertThat(commands.execute("XREADGROUP GROUP g a STREAMS s other > >")).startsWith("(error) NOGROUP");
        assertThat(commands.execute("XPENDING s g")).isEqualTo("[0, nil, nil, nil]");
    }

    @Test
    void trimsApproximatelyInBlocks() {
        fill(350);
        transcript.check("""
                > XTRIM s MAXLEN ~ 251
                0
                > XTRIM s MAXLEN ~ 10 LIMIT 150
                100
                > XTRIM s MAXLEN ~ 10 LIMIT 5
                5
                > XTRIM s MINID ~ 320
                195
                > XTRIM s MAXLEN ~ 0
                50
                > TYPE s
                stream
                """);
    }

    @Test
    void dumpAndRestorePreserveGroupsAndLargeEntries() {
        fill(120);
        commands.execute("XADD s 18446744073709551615-7 large " + "x".repeat(20_000));
        commands.execute("XREADGROUP GROUP g a COUNT 30 STREAMS s >");
        commands.execute("XCLAIM s g b 0 7 9");
        commands.execute("XDEL s 9");
        String payload = commands.execute("DUMP s");
        assertThat(commands.execute("RESTORE t 0 " + payload)).isEqualTo("OK");
        assertThat(commands.execute("XINFO STREAM t FULL COUNT 0"))
                .isEqualTo(commands.execute("XINFO STREAM s FULL COUNT 0"));
    }

    @Test
    void transactionReadsCopiesAndCommitsItsNewPages() {
        commands.execute("MULTI");
        fill(200);
        commands.execute("XDEL s 50");
        commands.execute("COPY s copy");
        commands.execute("RENAME s renamed");
        commands.execute("XRANGE renamed - +");
        String replies = commands.execute("EXEC");

        String entries = commands.execute("XRANGE renamed - +");
        assertThat(entries.split("-0", -1)).hasSize(200);
        assertThat(replies).endsWith(entries + "]");
        assertThat(commands.execute("XRANGE copy - +")).isEqualTo(entries);
    }

    @Test
    void rejectsOversizedEntriesAndNames() {
        String half = "x".repeat(CommandLine.MAX_BYTES / 2);
        assertThat(commands.execute("XADD s * a " + half + " b " + half)).contains("entry exceeds");
        assertThat(commands.execute("XGROUP CREATE s " + half + " 0 MKSTREAM")).contains("use a shorter name");
        assertThat(commands.execute("EXISTS s")).isEqualTo("0");
    }

    @Test
    void findsKeysAfterGroupNamedStreams() {
        CommandRequest request =
                CommandRequest.of("XREADGROUP", "GROUP", "streams", "streams", "STREAMS", "a", "b", ">", ">");
        assertThat(CommandTable.get("xreadgroup").keys().of(request))
                .containsExactly(new byte[] {'a'}, new byte[] {'b'});
    }
}
