package io.murmur.redis.command.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the pages that commands fetch from a cold cache. Each collection has hundreds of pages. */
final class PagedCommandCostTest {

    private static final int SIZE = 20_000;
    private static final String PADDING = "x".repeat(60);
    private static final CommandLine LINE = new CommandLine();

    /** Returns a pattern repeated with # replaced by multiples of {@code step}. */
    private static String repeated(String pattern, int step) {
        return IntStream.range(0, SIZE / step)
                .mapToObj(i -> pattern.replace("#", Integer.toString(i * step)))
                .collect(Collectors.joining(" "));
    }

    /** Runs a command, in which ~ stands for the padding of a name. */
    private static String run(String command) {
        String reply = LINE.execute(command.replace("~", PADDING));
        assertFalse(reply.contains("(error)"), reply);
        return reply;
    }

    @BeforeAll
    static void fill() {
        run("RPUSH list " + repeated("#~", 1));
        run("RPUSH trimmed " + repeated("#~", 1));
        run("SADD set " + repeated("#~", 1));
        run("SADD small 77~ absent");
        run("HSET hash " + repeated("# ~", 1));
        run("ZADD zset " + repeated("# #~", 1));
        run("ZADD lex " + repeated("0 #~", 1));
        run("ZRANGESTORE ztrimmed zset 0 -1");
        run("HSETEX expired PX 10 FIELDS " + SIZE + " " + repeated("#~ v", 1));
        run("HSETEX expired PX 1000 FIELDS 1 last v");
        LINE.keyspace.advanceClock(10);
    }

    private static long pagesFor(String command) {
        long before = LINE.keyspace.fetchedPages();
        run(command);
        return LINE.keyspace.fetchedPages() - before;
    }

    @ParameterizedTest
    @ValueSource(strings = {"LRANGE list 0 -1", "SMEMBERS set", "HGETALL hash", "ZRANGE zset 0 -1"})
    void readingEverythingFetchesHundredsOfPages(String command) {
        assertTrue(pagesFor(command) > 300);
    }

    @ParameterizedTest
    @ValueSource(strings = {"LLEN list", "SCARD set", "HLEN hash", "ZCARD zset", "ZCOUNT zset -inf +inf"})
    void sizeNeedsNoPage(String command) {
        assertEquals(0, pagesFor(command));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "LINDEX list 9000",
                "LSET list 9001 v",
                "LRANGE list 5000 5010",
                "LPUSH list v",
                "RPOP list",
                "BLPOP list 1",
                "LMOVE list list LEFT RIGHT",
                "LREM list 1 20~",
                "LREM list -1 19980~",
                "LINSERT list AFTER 30~ v",
                "LPOS list absent MAXLEN 50",
                "LTRIM trimmed 5000 15000",
                "HGET hash 9000",
                "HSET hash 9001 v",
                "HDEL hash 9002",
                "HEXPIRE hash 100 FIELDS 1 9003",
                "HRANDFIELD hash 2 WITHVALUES",
                "HSCAN hash 5000000000000",
                "HLEN expired",
                "HGETALL expired",
                "HRANDFIELD expired",
                "HSET expired new v",
                "SADD set new",
                "SPOP set",
                "SINTER set small",
                "SDIFF small set",
                "SINTERSTORE out set small",
                "SDIFFSTORE out small set",
                "SINTERCARD 2 set set LIMIT 5",
                "SUNIONCARD 2 set small LIMIT 5",
                "ZRANK zset 9000~",
                "ZINCRBY zset 5000 9001~",
                "ZCOUNT zset 1000 19000",
                "ZRANGEBYSCORE zset 100 +inf LIMIT 15000 5",
                "ZREVRANGE zset 9000 9005",
                "BZPOPMIN zset 1",
                "ZREMRANGEBYSCORE zset 701 702",
                "ZREMRANGEBYRANK ztrimmed 10 -1",
                "ZLEXCOUNT lex [2 (8",
                "ZINTER 3 zset set small",
                "ZRANDMEMBER zset",
                "ZSCAN zset 0",
                "ZMOVE zset other BYSCORE 50 +inf COUNT 1"
            })
    void commandFetchesOnlyAFewPaths(String command) {
        long pages = pagesFor(command);
        assertTrue(pages <= 16, command + " fetched " + pages + " pages");
    }

    @ParameterizedTest
    @CsvSource({
        "HMGET hash,#",
        "HSET hash,# v",
        "HDEL hash,#7",
        "HEXPIRE hash 100 FIELDS 200,#",
        "HPERSIST hash FIELDS 200,#",
        "HTTL hash FIELDS 200,#",
        "HGETEX hash EX 50 FIELDS 200,#",
        "SADD set,new#",
        "SREM set,#~",
        "SMISMEMBER set,#~",
        "SPOP set 200,''",
        "ZADD zset,#.5 #~",
        "ZMSCORE zset,#~",
        "ZREM lex,#~",
        "ZPOPMAX zset 200,''",
        "LREM list 0 absent,''"
    })
    void commandOnManyElementsFetchesPagesInBatches(String command, String element) {
        long before = LINE.keyspace.fetchRounds();
        run(command + " " + repeated(element, SIZE / 200));
        long rounds = LINE.keyspace.fetchRounds() - before;
        assertTrue(rounds <= 20, command + " needed " + rounds + " rounds");
    }
}
