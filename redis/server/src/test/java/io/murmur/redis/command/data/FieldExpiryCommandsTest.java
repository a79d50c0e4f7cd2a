package io.murmur.redis.command.data;

import org.junit.jupiter.api.Test;

final class FieldExpiryCommandsTest {

    private final Transcript transcript = new Transcript();

    @Test
    void fieldsExpireIndependently() {
        transcript.check("""
                > HSET h a 1 b 2 c 3
                3
                > HEXPIRE h 10 FIELDS 2 a none
                [1, -2]
                > HEXPIRE h 20 NX FIELDS 2 a b
                [0, 1]
                > HEXPIRE h 5 GT FIELDS 1 a
                [0]
                > HTTL h FIELDS 4 a b c none
                [10, 20, -1, -2]
                > HPERSIST h FIELDS 2 b c
                [1, -1]
                > HEXPIRE h 0 FIELDS 1 c
                [2]
                > HTTL none FIELDS 1 a
                [-2]
                """);
        transcript.commands.keyspace.advanceClock(10_000);
        transcript.check("""
                > HGETALL h
                ["b", "2"]
                > HGET h a
                nil
                """);
    }

    @Test
    void hashExpiresWithItsLastField() {
        transcript.check("""
                > HSETEX h EX 10 FIELDS 1 a 1
                1
                > HSETEX h FNX EX 10 FIELDS 2 a 1 b 2
                0
                > HSETEX h FXX KEEPTTL FIELDS 1 a 2
                1
                > HTTL h FIELDS 1 a
                [10]
                """);
        transcript.commands.keyspace.advanceClock(10_000);
        transcript.check("""
                > EXISTS h
                0
                > HSETEX h EX 10 FIELDS 1 a 1
                1
                > HSET h b 2
                1
                """);
        transcript.commands.keyspace.advanceClock(10_000);
        transcript.check("""
                > HKEYS h
                ["b"]
                > TTL h
                -1
                """);
    }

    @Test
    void hgetexAndHgetdelReturnAndUpdateFields() {
        transcript.check("""
                > HSET h a 1 b 2
                2
                > HGETEX h EX 10 FIELDS 2 a none
                ["1", nil]
                > HGETEX h PERSIST FIELDS 1 a
                ["1"]
                > HTTL h FIELDS 1 a
                [-1]
                > HGETDEL h FIELDS 2 a b
                ["1", "2"]
                > EXISTS h
                0
                """);
    }

    @Test
    void rejectsInvalidArguments() {
        transcript.check("""
                > HEXPIRE h 10 FIELD 1 a
                (error) ERR unknown argument: FIELD
                > HEXPIRE h 10 NX NX NX
                (error) ERR Multiple condition flags specified
                > HEXPIRE h 10 FIELDS 2 a
                (error) ERR wrong number of arguments
                > HEXPIRE h 10 FIELDS 0 a
                (error) ERR Parameter `numFields` should be greater than 0
                > HEXPIRE h -1 FIELDS 1 a
                (error) ERR invalid expire time, must be >= 0
                > HEXPIRE h 281474976710 FIELDS 1 a
                (error) ERR invalid expire time in 'hexpire' command
                > HTTL h FIELD 1 a
                (error) ERR Mandatory argument FIELDS is missing or not at the right position
                > HTTL h FIELDS 2 a
                (error) ERR The `numfields` parameter must match the number of arguments
                > HTTL h FIELDS 0 a
                (error) ERR Number of fields must be a positive integer
                > HSETEX h FOO FIELDS 1 a 1
                (error) ERR unknown argument: FOO
                > HSETEX h FIELDS 1 a 1 EX
                (error) ERR missing expire time
                """);
    }

    @Test
    void hsetexRespectsNxAndXx() {
        transcript.check("""
                > HSETEX h XX FIELDS 1 a 1
                0
                > HSETEX h NX FIELDS 1 a 1
                1
                > HSETEX h NX FIELDS 1 b 1
                0
                > HSETEX h XX FNX EX 9 FIELDS 1 b 1
                1
                > HSETEX h FIELDS 1 a 2 NX XX
                (error) ERR Only one of XX or NX arguments can be specified
                > HSETEX h EX 0 FIELDS 2 a 1 b 1
                1
                > EXISTS h
                0
                """);
    }

    @Test
    void keyKeepsItsTtlWhileAllFieldsExpireEarlier() {
        transcript.check("""
                > HSET h a 1
                1
                > EXPIRE h 900
                1
                > HEXPIRE h 90 FIELDS 1 a
                [1]
                > TTL h
                900
                > HSET h b 2
                1
                > TTL h
                900
                """);
        transcript.commands.keyspace.advanceClock(900_000);
        transcript.check("> EXISTS h\n0\n");
    }

    @Test
    void fieldTtlIsNotTheTtlOfTheKey() {
        transcript.check("""
                > HSETEX k EX 100 FIELDS 1 a 1
                1
                > TTL k
                -1
                > EXPIRE k 900 NX
                1
                > COPY k copy
                1
                > SET copy text KEEPTTL
                OK
                > TTL copy
                900
                > PERSIST k
                1
                > TTL k
                -1
                """);
        transcript.commands.keyspace.advanceClock(100_000);
        transcript.check("> EXISTS k\n0\n");
    }

    @Test
    void hgetexWithZeroTtlDeletesTheField() {
        transcript.check("""
                > HSET h a 1
                1
                > HGETEX h EX 0 FIELDS 1 a
                ["1"]
                > EXISTS h
                0
                """);
    }
}
