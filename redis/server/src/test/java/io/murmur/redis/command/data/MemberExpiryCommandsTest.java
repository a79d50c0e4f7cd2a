package io.murmur.redis.command.data;

import org.junit.jupiter.api.Test;

/** Tests set member expiry, introduced in Redis 8.12. */
final class MemberExpiryCommandsTest {

    private final Transcript transcript = new Transcript();

    @Test
    void membersExpireIndependently() {
        transcript.check("""
                > SADD s a b c
                3
                > SEXPIRE s 10 MEMBERS 3 a b none
                [1, 1, -2]
                > SEXPIRE s 20 NX MEMBERS 2 a c
                [0, 1]
                > SEXPIRE s 20 MEMBERS 1 a GT
                [1]
                > STTL s MEMBERS 4 a b c none
                [20, 10, 20, -2]
                > SPERSIST s MEMBERS 3 c c none
                [1, -1, -2]
                > SADD s a d
                1
                > TYPE s
                set
                > STTL none MEMBERS 1 a
                [-2]
                """);
        transcript.commands.keyspace.advanceClock(10_000);
        transcript.check("""
                > SMEMBERS s
                ["a", "c", "d"]
                > SISMEMBER s b
                0
                > SCARD s
                3
                > SORT s ALPHA
                ["a", "c", "d"]
                > STTL s MEMBERS 2 a c
                [10, -1]
                > SEXPIRE s 0 MEMBERS 3 a c d
                [2, 2, 2]
                > EXISTS s
                0
                """);
    }

    @Test
    void membersAreAddedWithAnExpiry() {
        transcript.check("""
                > SADDEX s EX 300 MEMBERS 2 a b
                1
                > SADDEX s MNX EX 60 MEMBERS 2 b c
                0
                > SADDEX s KEEPTTL MEMBERS 2 a c
                1
                > STTL s MEMBERS 3 a b c
                [300, 300, -1]
                > SADDEX s MEMBERS 1 a
                1
                > STTL s MEMBERS 1 a
                [-1]
                > SADDEX s MXX PX 1 MEMBERS 2 b d
                0
                > SADDEX s PXAT 1 MEMBERS 2 b d
                1
                > SMEMBERS s
                ["a", "c"]
                """);
    }

    @Test
    void setExpiresWithItsLastMember() {
        transcript.check("""
                > SADDEX s EX 10 MEMBERS 1 a
                1
                """);
        transcript.commands.keyspace.advanceClock(10_000);
        transcript.check("""
                > EXISTS s
                0
                """);
    }

    @Test
    void setOperationsPreserveMemberExpiry() {
        transcript.check("""
                > SADD a x y z
                3
                > SEXPIRE a 100 MEMBERS 2 x y
                [1, 1]
                > SADDEX b EX 50 MEMBERS 2 y z
                1
                > SUNIONSTORE c a b
                3
                > STTL c MEMBERS 3 x y z
                [100, 50, 50]
                > SDIFFSTORE c a b
                1
                > STTL c MEMBERS 1 x
                [100]
                > SINTERSTORE c a b
                2
                > STTL c MEMBERS 2 y z
                [50, 50]
                > SMOVE a b y
                1
                > STTL b MEMBERS 1 y
                [100]
                > COPY b d
                1
                > STTL d MEMBERS 2 y z
                [100, 50]
                """);
    }

    @Test
    void rejectsInvalidArguments() {
        transcript.check("""
                > SET x 1
                OK
                > SADDEX x MEMBERS 1 a
                (error) WRONGTYPE Operation against a key holding the wrong kind of value
                > SEXPIRE s 100 MEMBERS 1 a MEMBERS 1 b
                (error) ERR MEMBERS keyword specified multiple times
                > SEXPIRE s 100 MEMBERS 0 a
                (error) ERR Parameter `numMembers` should be greater than 0
                > STTL s MEMBERS 1 a b
                (error) ERR The `nummembers` parameter must match the number of arguments
                > SADDEX s EX 100 MXX
                (error) ERR missing MEMBERS argument
                > SADDEX s EX 100 MXX KEEPTTL
                (error) ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified
                > SADDEX s MEMBERS 0 a
                (error) ERR invalid number of members
                > SADDEX s MXX MNX MEMBERS 1 a
                (error) ERR Only one of MXX or MNX arguments can be specified
                > SADDEX s FNX MEMBERS 1 a
                (error) ERR unknown argument: FNX
                """);
    }

    /** An empty set never exists, regardless of the key's TTL. */
    @Test
    void setExpiresWithLastMemberDespiteKeyTtl() {
        transcript.check("""
                > SADDEX s EX 10 MEMBERS 2 a b
                1
                > EXPIRE s 60 NX
                1
                > SADDEX kept EX 10 MEMBERS 1 a
                1
                > PERSIST kept
                0
                > HSET h f 1
                1
                > HEXPIRE h 10 FIELDS 1 f
                [1]
                > EXPIRE h 60
                1
                """);
        transcript.commands.keyspace.advanceClock(10_000);
        transcript.check("""
                > EXISTS s kept h
                0
                > SADD s c
                1
                > TTL s
                -1
                """);
    }

    @Test
    void memberTtlIsNotTheTtlOfTheKey() {
        transcript.check("""
                > SADDEX s EX 90 MEMBERS 1 a
                1
                > TTL s
                -1
                > EXPIRE s 900
                1
                > SADD s b
                1
                > TTL s
                900
                """);
    }
}
