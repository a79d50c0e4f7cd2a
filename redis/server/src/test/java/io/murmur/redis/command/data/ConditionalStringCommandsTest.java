package io.murmur.redis.command.data;

import org.junit.jupiter.api.Test;

final class ConditionalStringCommandsTest {

    private final Transcript transcript = new Transcript();

    @Test
    void digestMatchesRedis() {
        transcript.check("""
                > SET a "Hello world"
                OK
                > DIGEST a
                "b6acb9d84a38ff74"
                > SET empty ""
                OK
                > DIGEST empty
                "2d06800538d394c2"
                > DIGEST none
                nil
                """);
    }

    @Test
    void setsAndDeletesOnlyWhenComparisonHolds() {
        transcript.check("""
                > SET a 1 IFEQ 0
                nil
                > SET a 1 IFNE 0
                OK
                > SET a 2 IFEQ 1 GET
                "1"
                > SET a 3 IFEQ 1 GET
                "2"
                > GET a
                "2"
                > SET a 3 IFNE 2
                nil
                > SET a 3 IFEQ 2 NX
                (error) ERR syntax error
                > SET a 3 IFDEQ 00
                (error) ERR must be exactly 16 hexadecimal characters
                > SET b "Hello world"
                OK
                > SET b new IFDNE b6acb9d84a38ff74
                nil
                > SET b new IFDEQ B6ACB9D84A38FF74
                OK
                > DELEX b IFEQ old
                0
                > DELEX b IFNE old
                1
                > DELEX b
                0
                > DELEX a IFEQ
                (error) ERR wrong number of arguments for 'delex' command
                > DELIFEQ a 1
                0
                > DELIFEQ a 2
                1
                > EXISTS a b
                0
                """);
    }

    @Test
    void msetexSetsAllKeysOrNone() {
        transcript.check("""
                > MSETEX 2 a 1 b 2 NX EX 10
                1
                > MSETEX 2 b 3 c 4 NX
                0
                > EXISTS c
                0
                > MSETEX 2 a 3 c 4 XX
                0
                > MSETEX 2 a 5 b 6 XX KEEPTTL
                1
                > TTL a
                10
                > MGET a b
                ["5", "6"]
                > MSETEX 2 a 5
                (error) ERR wrong number of key-value pairs
                > MSETEX 0 a 5
                (error) ERR invalid numkeys value
                > MSETEX 1 a 5 IFEQ 5
                (error) ERR syntax error
                """);
    }

    @Test
    void increxRespectsBounds() {
        transcript.check("""
                > INCREX n EX 10
                [1, 1]
                > INCREX n BYINT 5 UBOUND 8
                [6, 5]
                > INCREX n BYINT 5 UBOUND 8
                [6, 0]
                > INCREX n BYINT 5 UBOUND 8 SATURATE
                [8, 2]
                > INCREX n BYINT 5 UBOUND 4 SATURATE
                [4, -4]
                > INCREX n BYINT -20 LBOUND 0 SATURATE
                [0, -4]
                > TTL n
                10
                > INCREX n EX 99 ENX
                [1, 1]
                > TTL n
                10
                > INCREX n PERSIST
                [2, 1]
                > TTL n
                -1
                > INCREX n BYFLOAT 0.5
                ["2.5", "0.5"]
                > GET n
                "2.5"
                > INCREX n
                (error) ERR value is not an integer or out of range
                > INCREX m BYINT 1 BYFLOAT 1
                (error) ERR syntax error
                > INCREX m ENX
                (error) ERR ENX flag requires an expiration
                > INCREX m LBOUND 2 UBOUND 1
                (error) ERR LBOUND can't be greater than UBOUND
                > INCREX m BYINT 3 UBOUND 2
                [0, 0]
                > EXISTS m
                0
                > SET m 9223372036854775807
                OK
                > INCREX m
                [9223372036854775807, 0]
                """);
    }
}
