package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.redis.command.data.CommandLine;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(60)
final class DumpPayloadTest {

    private static final int MAX_BYTES = 1 << 20;
    private static final int FOOTER = 10;
    private static final int TRIES = 800;

    private static Stream<RecordedPayload> written() throws IOException {
        return RecordedPayload.all();
    }

    /** Appends the version and a valid checksum to the content. */
    private static byte[] payload(byte[] content, int version) {
        ByteBuffer payload = ByteBuffer.allocate(content.length + FOOTER).order(ByteOrder.LITTLE_ENDIAN);
        payload.put(content).putShort((short) version);
        payload.putLong(Crc64.of(payload.array(), content.length + 2));
        return payload.array();
    }

    private static void assertRejected(byte[] payload, String error) {
        assertThatThrownBy(() -> DumpPayload.read(payload, MAX_BYTES))
                .isInstanceOf(DumpException.class)
                .hasMessage(error);
    }

    @Test
    void checksumMatchesRedis() {
        assertThat(Crc64.of("123456789".getBytes(US_ASCII), 9)).isEqualTo(0xe9c6d914c4b8d9caL);
    }

    @ParameterizedTest
    @MethodSource("written")
    void detectsCorruptionByChecksum(RecordedPayload written) {
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            byte[] damaged = written.bytes().clone();
            damaged[random.nextInt(damaged.length)] ^= (byte) (1 + random.nextInt(255));
            assertRejected(damaged, "DUMP payload version or checksum are wrong");
        }
    }

    @ParameterizedTest
    @MethodSource("written")
    void fuzzedPayloadIsDecodedOrRejected(RecordedPayload written) throws DumpException {
        Random random = new Random(2);
        int rejected = 0;
        for (int i = 0; i < TRIES; i++) {
            try {
                RedisValue value = DumpPayload.read(mutate(written.bytes(), random), MAX_BYTES);
                DumpPayload.read(DumpPayload.write(value), MAX_BYTES);
            } catch (DumpException e) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
    }

    @Test
    void fuzzedStreamIsUsableOrRejected() {
        CommandLine redis = new CommandLine();
        Stream.of(
                        "XADD s 1 a 1",
                        "XADD s 2 a 2",
                        "XADD s 3-1 b x c y",
                        "XADD s 4 a 4",
                        "XGROUP CREATE s g 0",
                        "XGROUP CREATE s h $",
                        "XREADGROUP GROUP g a COUNT 2 STREAMS s >",
                        "XREADGROUP GROUP g b COUNT 1 STREAMS s >",
                        "XDEL s 2")
                .forEach(redis::execute);
        byte[] dump = ((Reply.Bulk) redis.send(CommandRequest.of("DUMP", "s"))).bytes();
        List<String> uses = List.of(
                "XINFO STREAM t FULL",
                "XPENDING t g",
                "XREADGROUP GROUP g a STREAMS t >",
                "XAUTOCLAIM t g c 0 0",
                "XGROUP DELCONSUMER t g b",
                "XADD t MAXLEN 1 * a 5",
                "DUMP t");
        Random random = new Random(3);
        int restored = 0;
        for (int i = 0; i < TRIES; i++) {
            List<byte[]> restore = CommandLine.words("RESTORE t 0");
            restore.add(mutate(dump, random));
            String reply = CommandLine.text(redis.send(new CommandRequest(restore.toArray(byte[][]::new))));
            assertThat(reply).doesNotContain("internal error", "IOERR");
            if (reply.equals("OK")) {
                restored++;
                uses.forEach(use -> assertThat(redis.execute(use)).as(use).doesNotContain("internal error", "IOERR"));
            }
            assertThat(redis.execute("DEL t")).isEqualTo(reply.equals("OK") ? "1" : "0");
        }
        assertThat(restored).isStrictlyBetween(0, TRIES);
    }

    /** Changes a few bytes of a payload, sometimes truncates it, and corrects its checksum. */
    private static byte[] mutate(byte[] original, Random random) {
        byte[] content = Arrays.copyOf(original, original.length - FOOTER);
        for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
            content[random.nextInt(content.length)] = (byte) random.nextInt(256);
        }
        int length = random.nextInt(4) == 0 ? random.nextInt(content.length) : content.length;
        return payload(Arrays.copyOf(content, length), original[content.length]);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                // Strings that claim 2^63 - 1 bytes, 2^64 - 9 bytes and 1 GiB, but contain at most two bytes.
                "00 81 7fffffffffffffff 6161             | Bad data format",
                "00 81 fffffffffffffff7                  | Bad data format",
                "00 80 40000000 6161                     | Bad data format",
                // Two compressed bytes that falsely claim to expand to 2 GiB, or to three bytes.
                "00 c3 02 80 7fffffff 0061               | a value of more than 1 MiB",
                "00 c3 02 03 0061                        | Bad data format",
                // A list, a set, a hash of 2^32 - 1 elements.
                "01 80 ffffffff 00                       | Bad data format",
                "02 80 ffffffff 00                       | Bad data format",
                "04 80 ffffffff 00                       | Bad data format",
                // A hash that claims 1,000,000 fields but contains none.
                "04 80 000f4240                          | Bad data format",
                // A NaN score.
                "05 01 0161 000000000000f87f             | Bad data format",
                // Trailing bytes, an empty payload and an unknown type.
                "00 0161 00                              | Bad data format",
                "''                                      | Bad data format",
                "63 00                                   | Bad data format",
                "0f 00                                   | Bad data format",
                "07 00                                   | a module value, which Murmur does not support",
            })
    void rejectsInvalidPayloadWithSpecificError(String content, String error) {
        assertRejected(payload(HexFormat.of().parseHex(content.replace(" ", "")), 9), error);
    }

    @Test
    void rejectsUnknownVersions() {
        byte[] text = {0, 1, 'a'};
        for (int version : new int[] {18, 79, 81, 0xFFFF}) {
            assertRejected(payload(text, version), "DUMP payload version or checksum are wrong");
        }
        assertRejected(new byte[9], "DUMP payload version or checksum are wrong");
    }

    @Test
    void limitsTotalDecompressedSize() {
        // Each string decompresses to about 200,000 repetitions of "a".
        StringBuilder content = new StringBuilder("0108");
        int repetitions = 757;
        String compressed = "0061" + "e0ff00".repeat(repetitions);
        int length = 1 + repetitions * 264;
        for (int i = 0; i < 8; i++) {
            content.append(String.format("c380%08x80%08x%s", compressed.length() / 2, length, compressed));
        }
        assertRejected(payload(HexFormat.of().parseHex(content), 9), "a value of more than 1 MiB");
    }
}
