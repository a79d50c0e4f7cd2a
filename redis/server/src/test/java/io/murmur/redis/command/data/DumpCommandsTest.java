package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RecordedPayload;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class DumpCommandsTest {

    private final CommandLine commands = new CommandLine();

    private static Stream<RecordedPayload> written() throws IOException {
        return RecordedPayload.all();
    }

    private String restore(String key, byte[] payload) {
        return CommandLine.text(commands.send(
                new CommandRequest("restore".getBytes(UTF_8), key.getBytes(UTF_8), new byte[] {'0'}, payload)));
    }

    private byte[] dump(String key) {
        return ((Reply.Bulk) commands.send(CommandRequest.of("dump", key))).bytes();
    }

    /** Returns a key's type and contents as text, with unordered collections sorted. */
    private String content(String key) {
        String type = commands.execute("TYPE " + key);
        return type
                + switch (type) {
                    case "string" -> commands.execute("GET " + key);
                    case "list" -> commands.execute("LRANGE " + key + " 0 -1");
                    case "set" -> commands.execute("SORT " + key + " ALPHA");
                    case "zset" -> commands.execute("ZRANGE " + key + " 0 -1 WITHSCORES");
                    case "hash" ->
                        Arrays.stream(commands.execute("HKEYS " + key)
                                        .replaceAll("[\\[\\]]", "")
                                        .split(", "))
                                .sorted()
                                .map(field -> field
                                        + commands.execute("HGET " + key + " " + field)
                                        + commands.execute("HPEXPIRETIME " + key + " FIELDS 1 " + field))
                                .toList();
                    default -> "";
                };
    }

    @ParameterizedTest
    @MethodSource("written")
    void restoresPayloadsOfRedisAndValkey(RecordedPayload written) {
        written.commands().forEach(commands::execute);

        assertThat(restore("restored", written.bytes())).isEqualTo("OK");
        assertThat(content("restored")).isEqualTo(content("k")).isNotEqualTo("none");

        assertThat(restore("again", dump("restored"))).isEqualTo("OK");
        assertThat(content("again")).isEqualTo(content("k"));
    }

    @Test
    void restoreValidatesAndAppliesOptions() {
        Transcript transcript = new Transcript();
        transcript.check("""
                > DUMP none
                nil
                > SET k v
                OK
                > DUMP k
                "\\x00\\x01v\\x09\\x00A\\xfa\\x9f~M\\xbe\\xe9\\x7f"
                > RESTORE k 0 ...
                (error) BUSYKEY Target key name already exists.
                > RESTORE k 0 ... REPLACE
                (error) ERR DUMP payload version or checksum are wrong
                > RESTORE new 0 ... FOO
                (error) ERR syntax error
                > RESTORE new x ...
                (error) ERR value is not an integer or out of range
                > RESTORE new -1 ...
                (error) ERR Invalid TTL value, must be >= 0
                > RESTORE new 0 ... IDLETIME -1
                (error) ERR Invalid IDLETIME value, must be >= 0
                > RESTORE new 0 ... FREQ 256
                (error) ERR Invalid FREQ value, must be >= 0 and <= 255
                > RESTORE new 0 ... FREQ 1 IDLETIME 1
                (error) ERR syntax error
                """);
        String payload = " \"\\x00\\x01v\\x09\\x00A\\xfa\\x9f~M\\xbe\\xe9\\x7f\" ";
        assertThat(transcript.commands.execute("RESTORE new 5000" + payload + "IDLETIME 10"))
                .isEqualTo("OK");
        assertThat(transcript.commands.execute("PTTL new")).isEqualTo("5000");
        assertThat(transcript.commands.execute("RESTORE new 1900000000000" + payload + "ABSTTL REPLACE FREQ 5"))
                .isEqualTo("OK");
        assertThat(transcript.commands.execute("PEXPIRETIME new")).isEqualTo("1900000000000");
        assertThat(transcript.commands.execute("RESTORE new 1" + payload + "ABSTTL REPLACE"))
                .isEqualTo("OK");
        assertThat(transcript.commands.execute("EXISTS new")).isEqualTo("0");
    }

    @Test
    void restoredHashExpiresWithItsLastField() {
        commands.execute("HSET k a 1 b 2");
        commands.execute("HPEXPIRE k 1000 FIELDS 1 a");
        commands.execute("HPEXPIRE k 2000 FIELDS 1 b");
        assertThat(restore("restored", dump("k"))).isEqualTo("OK");

        commands.keyspace.advanceClock(1000);
        assertThat(commands.execute("HGETALL restored")).isEqualTo("[\"b\", \"2\"]");
        commands.keyspace.advanceClock(1000);
        assertThat(commands.execute("EXISTS restored")).isEqualTo("0");
    }

    @Test
    void membersOfASetKeepTheirExpiries() {
        commands.execute("SADD k a b");
        commands.execute("SPEXPIRE k 1000 MEMBERS 1 a");
        assertThat(restore("restored", dump("k"))).isEqualTo("OK");

        assertThat(commands.execute("SPTTL restored MEMBERS 2 a b")).isEqualTo("[1000, -1]");
    }

    private static Stream<RedisValue> noValues() {
        byte[] one = {'1'};
        RedisValue.Field field = new RedisValue.Field(one, one, RedisValue.Field.NEVER);
        RedisValue.ScoredMember member = new RedisValue.ScoredMember(one, 1);
        return Stream.of(
                new RedisValue.Elements(List.of()),
                new RedisValue.Members(List.of()),
                new RedisValue.Members(List.of(
                        new RedisValue.Member(one, RedisValue.Field.NEVER),
                        new RedisValue.Member(one, RedisValue.Field.NEVER))),
                new RedisValue.SortedMembers(List.of(member, member)),
                new RedisValue.Fields(List.of(field, field)));
    }

    @ParameterizedTest
    @MethodSource("noValues")
    void rejectsEmptyCollectionsAndDuplicates(RedisValue value) {
        assertThat(restore("restored", DumpPayload.write(value))).isEqualTo("(error) ERR Bad data format");
    }
}
