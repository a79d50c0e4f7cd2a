package io.murmur.redis.command.data;

import org.junit.jupiter.api.Test;

final class HashImportCommandsTest {

    private final Transcript transcript = new Transcript();

    @Test
    void writesHashFromPreparedFieldset() {
        transcript.check("""
                > HIMPORT PREPARE u name email age
                OK
                > HSET user:1 old 1
                1
                > HIMPORT SET user:1 u alice a@example.com 30
                OK
                > HGETALL user:1
                ["name", "alice", "email", "a@example.com", "age", "30"]
                > HIMPORT DISCARD u
                1
                > HIMPORT DISCARD u
                0
                > HIMPORT PREPARE u name
                OK
                > HIMPORT PREPARE v name
                OK
                > HIMPORT DISCARDALL
                2
                """);
    }

    @Test
    void rejectsInvalidArguments() {
        transcript.check("""
                > HIMPORT SET h none 1
                (error) ERR no such fieldset: prepare it on this connection (HIMPORT PREPARE)
                > HIMPORT PREPARE u a b a
                (error) ERR duplicate field name in fieldset
                > HIMPORT PREPARE u a b
                OK
                > HIMPORT SET h u 1
                (error) ERR value count does not match the fieldset: it has 2 fields
                > SET s 1
                OK
                > HIMPORT SET s u 1 2
                (error) WRONGTYPE Operation against a key holding the wrong kind of value
                > HIMPORT SET h u
                (error) ERR wrong number of arguments for 'himport|set' command
                """);
    }

    @Test
    void limitsFieldsetBytesPerConnection() {
        String long1 = "x".repeat(600_000);
        transcript.check("> HIMPORT PREPARE a " + long1 + "\nOK\n> HIMPORT PREPARE a " + long1 + "\nOK\n"
                + "> HIMPORT PREPARE b " + long1
                + "\n(error) ERR the fieldsets of a connection are limited to 1 MiB;"
                + " discard some, or set these fields with HSET\n");
    }
}
