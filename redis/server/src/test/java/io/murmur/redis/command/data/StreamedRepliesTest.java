package io.murmur.redis.command.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.spi.timing.WaitRecorder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the commands that read a large reply in parts. */
class StreamedRepliesTest {
    private static final int SIZE = 5000;
    private static final CommandLine SHARED = new CommandLine();

    private final CommandLine redis = new CommandLine();

    /** Returns a pattern repeated with # replaced by the numbers from 1. */
    private static String repeated(String pattern, int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> pattern.replace("#", Integer.toString(i)))
                .collect(Collectors.joining(" "));
    }

    private static Reply send(CommandLine line, String command) {
        return line.send(CommandRequest.of(command.split(" ")));
    }

    /** Adds entries with the IDs from 1, and a group that has not read them. */
    private static void fillStream(CommandLine line, int count, int valueBytes) {
        line.execute("XGROUP CREATE stream group 0 MKSTREAM");
        line.execute("MULTI");
        for (int id = 1; id <= count; id++) {
            send(line, "XADD stream " + id + " f " + "v".repeat(valueBytes));
        }
        line.execute("EXEC");
    }

    @BeforeAll
    static void fill() {
        SHARED.execute("RPUSH list " + repeated("#", SIZE));
        SHARED.execute("SADD set " + repeated("#", SIZE));
        SHARED.execute("ZADD zset " + repeated("# m#", SIZE));
        SHARED.execute("HSET hash " + repeated("f# v#", SIZE));
        SHARED.execute("HPEXPIRE hash 10 FIELDS 1000 " + repeated("f#", 1000));
        SHARED.execute("HSETEX hash PX 1000 FIELDS 3000 " + repeated("live# v#", 3000));
        SHARED.execute("HSETEX stale PX 10 FIELDS 4000 " + repeated("f# v#", 4000));
        SHARED.execute("HSETEX stale PX 1000 FIELDS 2100 " + repeated("live# v#", 2100));
        fillStream(SHARED, SIZE, 1);
        SHARED.keyspace.advanceClock(10);
    }

    /** A script receives the whole reply, not a stream. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "LRANGE list 0 -1",
                "LRANGE list 7 -9",
                "SMEMBERS set",
                "HGETALL hash",
                "HKEYS hash",
                "HVALS hash",
                "HGETALL stale",
                "ZRANGE zset 0 -1 WITHSCORES",
                "ZREVRANGE zset 3 -5",
                "ZREVRANGEBYSCORE zset 4900 (5 WITHSCORES LIMIT 10 4000",
                "XRANGE stream 5 4990",
                "XREVRANGE stream 4990 - COUNT 4000"
            })
    void streamedReplyEqualsWholeReply(String command) {
        Reply reply = send(SHARED, command);

        assertThat(reply).isInstanceOf(Reply.Streamed.class);
        assertThat(CommandLine.text(reply))
                .isEqualTo(SHARED.execute("EVAL \"return redis.call(unpack(ARGV))\" 0 " + command));
    }

    @Test
    void replyShowsTheVersionThatTheCommandHasRead() {
        redis.execute("HSETEX hash PX 10 FIELDS " + SIZE + " " + repeated("# v", SIZE));
        String before = redis.execute("HGETALL hash");

        Reply reply = send(redis, "HGETALL hash");
        redis.execute("HSET hash " + repeated("# changed", 100));
        redis.keyspace.advanceClock(10);

        assertThat(CommandLine.text(reply)).isEqualTo(before);
    }

    @Test
    void replyInATransactionShowsTheVersionAtItsPosition() {
        redis.execute("RPUSH list " + repeated("#", SIZE));
        for (String command : List.of(
                "MULTI", "LRANGE list 0 -1", "RPUSH list " + repeated("#", 20_000), "LRANGE list 0 -1", "DEL list")) {
            redis.execute(command);
        }

        List<? extends Reply> replies = ((Reply.Array) send(redis, "EXEC")).items();

        assertThat(List.of(replies.get(0), replies.get(2))).hasOnlyElementsOfType(Reply.Streamed.class);
        assertThat(CommandLine.text(replies.get(0)).replaceAll("[^\\d ]", "")).isEqualTo(repeated("#", SIZE));
        assertThat(CommandLine.text(replies.get(2)).replaceAll("[^\\d ]", ""))
                .isEqualTo(repeated("#", SIZE) + " " + repeated("#", 20_000));
    }

    @ParameterizedTest
    @ValueSource(strings = {"RPUSH;LRANGE key 0 -1", "SADD;SMEMBERS key"})
    void partsStaySmallWhenElementSizesVary(String commands) {
        String add = commands.split(";", -1)[0] + " key ";
        send(redis, add + repeated("#", 3000));
        send(redis, add + repeated("#" + "x".repeat(50_000), 40));
        Reply.Parts parts = ((Reply.Streamed) send(redis, commands.split(";", -1)[1])).parts();

        List<Reply> all = new ArrayList<>();
        while (parts.hasNext()) {
            parts.next(WaitRecorder.NONE, all::add);
        }

        assertThat(all)
                .isNotEmpty()
                .allMatch(part -> !(part instanceof Reply.Failed) && ReplyWriter.wireBytesOf(part) < 200_000);
    }

    @Test
    void largeElementIsFetchedOnlyWhenThereIsMemory() {
        send(redis, "RPUSH list " + repeated("#" + "x".repeat(500_000), 2));
        redis.hasReplyMemory = bytes -> bytes < 500_000;
        long fetchedBefore = redis.keyspace.fetchedPages();
        Reply.Parts parts = ((Reply.Streamed) send(redis, "LRANGE list 0 -1")).parts();
        List<Reply> all = new ArrayList<>();

        parts.next(WaitRecorder.NONE, all::add);
        parts.next(WaitRecorder.NONE, all::add);
        assertThat(CommandLine.text(all.getLast())).startsWith("(error) TRYAGAIN");
        assertThat(redis.keyspace.fetchedPages()).isEqualTo(fetchedBefore);

        redis.hasReplyMemory = bytes -> true;
        parts.next(WaitRecorder.NONE, all::add);
        assertThat(CommandLine.text(all.getLast())).startsWith("[\"1xxx").hasSize(500_005);
    }

    @Test
    void transactionWaitsForMemoryForItsRepliesAndTakesEffectOnce() {
        send(redis, "SET large " + "x".repeat(600_000));
        AtomicInteger attempts = new AtomicInteger();
        redis.hasReplyMemory = bytes -> bytes == 0 || attempts.incrementAndGet() > 2;
        List.of("MULTI", "INCR runs", "GET large", "GET large").forEach(redis::execute);

        assertThat(redis.block("EXEC").join()).startsWith("[1, \"xxx");
        assertThat(attempts).hasValue(3);
    }

    @Test
    void streamReadsLeaveLargeEntriesToTheReply() {
        fillStream(redis, 300, 2000);
        String entries = redis.execute("XRANGE stream - +");

        for (String read : List.of(
                "XREAD STREAMS stream 0",
                "XREADGROUP GROUP group consumer STREAMS stream >",
                "XREADGROUP GROUP group consumer STREAMS stream 0")) {
            long fetchedBefore = redis.keyspace.fetchedPages();
            Reply reply = send(redis, read);
            assertThat(redis.keyspace.fetchedPages() - fetchedBefore).as(read).isLessThan(100);
            assertThat(CommandLine.text(reply)).as(read).isEqualTo("[[\"stream\", " + entries + "]]");
        }

        assertThat(redis.execute("XPENDING stream group 300 + 1")).isEqualTo("[[\"300-0\", \"consumer\", 0, 2]]");
    }

    @Test
    @Tag("soak")
    void groupReadDeliversAHugeBacklogInSeveralSteps() {
        fillStream(redis, 18_000, 1000);

        for (int first : List.of(1, 9001)) {
            Reply reply = send(redis, "XREADGROUP GROUP group consumer STREAMS stream >");
            Reply.Streamed entries = (Reply.Streamed)
                    ((Reply.NestedPairs) reply).map().pairs().getFirst().getValue();
            assertThat(entries.size()).isEqualTo(9000);
            entries.parts()
                    .next(
                            WaitRecorder.NONE,
                            part -> assertThat(CommandLine.text(part)).startsWith("[[\"" + first + "-0\""));
            assertThat(redis.execute("XPENDING stream group")).startsWith("[" + (first + 8999) + ",");
        }
    }
}
