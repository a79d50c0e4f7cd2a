package io.murmur.redis.command.data;

import org.junit.jupiter.api.Test;

/** Tests commands and options added in Redis 8.8 and later, using examples from the Redis documentation. */
final class CollectionCountAndMoveCommandsTest {

    private final Transcript transcript = new Transcript();

    @Test
    void countsUnionDifferenceAndIntersection() {
        transcript.check("""
                > SADD a x y z
                3
                > SADD b z u v
                3
                > SUNIONCARD 2 a b
                5
                > SUNIONCARD 2 a b LIMIT 3
                3
                > SUNIONCARD 2 a b APPROX LIMIT 9
                5
                > SDIFFCARD 2 a b
                2
                > SDIFFCARD 2 a b LIMIT 1
                1
                > SDIFFCARD 2 a b APPROX
                (error) ERR syntax error
                > SINTERCARD 2 a none
                0
                """);
    }

    @Test
    void aggregateCountCountsSetsContainingMember() {
        transcript.check("""
                > ZADD a 10 one 20 two
                2
                > ZADD b 30 one
                1
                > ZUNION 2 a b AGGREGATE COUNT WITHSCORES
                ["two", "1", "one", "2"]
                > ZINTER 2 a b WEIGHTS 2 3 AGGREGATE count WITHSCORES
                ["one", "5"]
                > ZUNIONSTORE c 2 a b AGGREGATE COUNT
                2
                """);
    }

    @Test
    void lmovemMovesElementsOneByOneOrInBulk() {
        transcript.check("""
                > RPUSH a 1 2 3 4
                4
                > LMOVEM a b LEFT LEFT COUNT 2 OBO
                ["2", "1"]
                > LRANGE a 0 -1
                ["3", "4"]
                > LMOVEM a b RIGHT LEFT COUNT 9 BULK
                ["3", "4"]
                > LRANGE b 0 -1
                ["3", "4", "2", "1"]
                > LMOVEM b c RIGHT RIGHT EXACTLY 3 OBO
                ["1", "2", "4"]
                > LMOVEM b c LEFT LEFT EXACTLY 2 BULK
                nil
                > LMOVEM c c LEFT LEFT EXACTLY 2 OBO
                ["2", "1"]
                > LMOVEM c c LEFT RIGHT
                ["2"]
                > LRANGE c 0 -1
                ["1", "4", "2"]
                > LMOVEM none c LEFT RIGHT
                []
                > LMOVEM c d LEFT RIGHT COUNT 0 OBO
                (error) ERR count should be greater than 0
                > LMOVEM c d LEFT RIGHT COUNT 2
                (error) ERR syntax error
                > SET s x
                OK
                > LMOVEM c s LEFT RIGHT COUNT 2 BULK
                (error) WRONGTYPE Operation against a key holding the wrong kind of value
                > LLEN c
                3
                """);
    }

    @Test
    void zmoveMovesMembersWithScores() {
        transcript.check("""
                > ZADD a 1 one 2 two 3 three 4 four
                4
                > ZADD b 99 one
                1
                > ZMOVE a b MIN
                [["one", "1"]]
                > ZMOVE a b MAX COUNT 2
                [["four", "4"], ["three", "3"]]
                > ZMOVE a b BYSCORE -inf (2
                nil
                > ZMOVE b a BYSCORE (1 +inf COUNT 1
                [["three", "3"]]
                > ZRANGE a 0 -1
                ["two", "three"]
                > ZMOVE a a MIN
                nil
                > ZMOVE a b MIDDLE
                (error) ERR syntax error
                > ZMOVE none b MIN
                nil
                """);
    }

    @Test
    void zmovememberMovesNamedMembers() {
        transcript.check("""
                > ZADD a 1 old 2 new 3 NX
                3
                > ZADD b 99 old
                1
                > ZMOVEMEMBER a b NX MEMBERS 3 old new new
                [["new", "2"]]
                > ZMOVEMEMBER a b MEMBERS 2 none NX XX
                nil
                > ZMOVEMEMBER a b MEMBERS 2 NX old
                [["NX", "3"], ["old", "1"]]
                > EXISTS a
                0
                > ZMOVEMEMBER b a NX XX MEMBERS 1 old
                (error) ERR XX and NX options at the same time are not compatible
                > ZMOVEMEMBER b a MEMBERS 0 old
                (error) ERR Number of members must be a positive integer
                > ZMOVEMEMBER b a MEMBERS 2 old
                (error) ERR The `num-members` parameter must match the number of arguments
                """);
    }

    @Test
    void listsBitOffsetsInRange() {
        transcript.check("""
                > SET a "A@\\x00\\x02"
                OK
                > BITRANGEINTARRAY a 0 -1
                [1, 7, 9, 30]
                > BITRANGEINTARRAY a 1 -1
                [9, 30]
                > BITRANGEINTARRAY a 5 10 BIT
                [7, 9]
                > BITRANGEINTARRAY a -1 -1 BIT ZEROS
                [31]
                > BITRANGEINTARRAY a 28 100 BIT ZEROS
                [28, 29, 31]
                > BITRANGEINTARRAY a 0 -1 LIMIT 1
                [1, 7]
                > BITRANGEINTARRAY a 0 -1 LIMIT 2 BIT
                [1, 7]
                > BITRANGEINTARRAY a 0 -1 LIMIT 0
                []
                > BITRANGEINTARRAY a -1 -2
                []
                > BITRANGEINTARRAY none 0 -1 ZEROS
                []
                > SETBIT long 8000000 1
                0
                > BITRANGEINTARRAY long 0 -1
                [8000000]
                > BITRANGEINTARRAY long 0 -1 ZEROS
                (error) ERR more than 1048576 bits; ask for fewer at a time with LIMIT
                """);
    }

    @Test
    void bzmoveMovesAvailableMembers() {
        transcript.check("""
                > ZADD a 1 x 2 y 3 z
                3
                > BZMOVE a b MIN 1 COUNT 2
                [["x", "1"], ["y", "2"]]
                > BZMOVE a b MAX 1
                [["z", "3"]]
                > BZMOVE b b MAX 0
                nil
                > BZMOVE a b MAX 0 COUNT 0
                (error) ERR count should be greater than 0
                > ZMOVE b a MIN COUNT 0
                (error) ERR count should be greater than 0
                > BZMOVE b a MIDDLE 0
                (error) ERR syntax error
                > BZMOVE b a MIN x
                (error) ERR timeout is not a float or out of range
                """);
    }

    @Test
    void blmovemMovesAvailableElements() {
        transcript.check("""
                > RPUSH a 1 2 3 4
                4
                > BLMOVEM a b LEFT RIGHT 0
                ["1"]
                > BLMOVEM a b LEFT RIGHT 0 EXACTLY 2 BULK
                ["2", "3"]
                > BLMOVEM a b LEFT RIGHT 0 COUNT 5 OBO
                ["4"]
                > BLMOVEM b a LEFT RIGHT -1
                (error) ERR timeout is negative
                """);
    }
}
