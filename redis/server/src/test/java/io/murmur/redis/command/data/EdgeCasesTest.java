package io.murmur.redis.command.data;

import org.junit.jupiter.api.Test;

/** Edge cases in which Murmur once differed from Redis and Valkey. The expected replies are those of Redis 8.8. */
final class EdgeCasesTest {

    private final Transcript transcript = new Transcript();

    @Test
    void stringCommandsRejectOtherTypes() {
        transcript.check("""
                > HSET h a 1
                1
                > BITPOS h 1
                (error) WRONGTYPE Operation against a key holding the wrong kind of value
                > LCS h h
                (error) ERR The specified keys must contain string values
                > DELEX h IFEQ a
                (error) ERR Key should be of string type if conditions are specified
                """);
    }

    @Test
    void rangeLimitDoesNotOverflow() {
        transcript.check("""
                > ZADD z 1 a 2 b
                2
                > ZRANGEBYSCORE z 0 1e400 LIMIT 1 9223372036854775807
                ["b"]
                """);
    }

    @Test
    void parsesScoresAsRedisDoes() {
        transcript.check("""
                > ZINCRBY z 0x10 a
                "16"
                > ZADD z 1e-5000 a
                (error) ERR value is not a valid float
                > RPUSH l ""
                1
                > SORT l
                (error) ERR One or more scores can't be converted into double
                """);
    }

    @Test
    void zaddNxIgnoresTheIncrementOfAnExistingMember() {
        transcript.check("""
                > ZADD z inf a
                1
                > ZADD z NX INCR -inf a
                nil
                """);
    }

    @Test
    void sumsScoresStartingWithSmallestSet() {
        transcript.check("""
                > ZADD large 1.5 a 1 b
                2
                > ZADD small 0.1 a
                1
                > ZINTER 3 large small small WITHSCORES
                ["a", "1.7"]
                """);
    }

    @Test
    void increxTakesInfiniteBoundsAndRepliesWithAllDigits() {
        transcript.check("""
                > INCREX n BYFLOAT 1234.5678 UBOUND inf
                ["1234.56779999999999997", "1234.56779999999999997"]
                """);
    }

    @Test
    void settingTheSameExpiryAgainAbortsATransaction() {
        transcript.check("""
                > HSETEX h EX 9 FIELDS 1 a 1
                1
                > WATCH h
                OK
                > HEXPIRE h 9 FIELDS 1 a
                [1]
                > MULTI
                OK
                > EXEC
                nil
                > SET s a EX 9
                OK
                > WATCH s
                OK
                > GETEX s EX 9
                "a"
                > MULTI
                OK
                > EXEC
                nil
                """);
    }
}
