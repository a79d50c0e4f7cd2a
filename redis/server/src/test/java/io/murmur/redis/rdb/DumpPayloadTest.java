package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(60)
final class DumpPayloadTest {

    private static final int MOST = 1 << 20;
    private static final int FOOTER = 10;
    private static final int TRIES = 2000;

    private static Stream<WrittenPayload> written() throws IOException {
        return WrittenPayload.all();
    }

    /** With a version and a checksum that are well. */
    private static byte[] payload(byte[] content, int version) {
        ByteBuffer payload = ByteBuffer.allocate(content.length + FOOTER).order(ByteOrder.LITTLE_ENDIAN);
        payload.put(content).putShort((short) version);
        payload.putLong(Crc64.of(payload.array(), content.length + 2));
        return payload.array();
    }

    private static void assertRefused(byte[] payload, String error) {
        assertThatThrownBy(() -> DumpPayload.read(payload, MOST))
                .isInstanceOf(DumpException.class)
                .hasMessage(error);
    }

    @Test
    void theChecksumIsThatOfRedis() {
        assertThat(Crc64.of("123456789".getBytes(US_ASCII), 9)).isEqualTo(0xe9c6d914c4b8d9caL);
    }

    @ParameterizedTest
    @MethodSource("written")
    void whatIsDamagedOnItsWayIsRefused(WrittenPayload written) {
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            byte[] damaged = written.bytes().clone();
            damaged[random.nextInt(damaged.length)] ^= (byte) (1 + random.nextInt(255));
            assertRefused(damaged, "DUMP payload version or checksum are wrong");
        }
    }

    @ParameterizedTest
    @MethodSource("written")
    void whatIsMadeToHarmIsAValueOrRefused(WrittenPayload written) throws DumpException {
        Random random = new Random(2);
        int version = written.bytes()[written.bytes().length - FOOTER];
        int refused = 0;
        for (int i = 0; i < TRIES; i++) {
            byte[] content = Arrays.copyOf(written.bytes(), written.bytes().length - FOOTER);
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                content[random.nextInt(content.length)] = (byte) random.nextInt(256);
            }
            int length = random.nextInt(4) == 0 ? random.nextInt(content.length) : content.length;
            try {
                RedisValue value = DumpPayload.read(payload(Arrays.copyOf(content, length), version), MOST);
                DumpPayload.read(DumpPayload.write(value), MOST);
            } catch (DumpException e) {
                refused++;
            }
        }
        assertThat(refused).isPositive();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                // A string of 2^63 - 1 bytes, of 2^64 - 9, and of 1 GiB, of which there are two.
                "00 81 7fffffffffffffff 6161             | Bad data format",
                "00 81 fffffffffffffff7                  | Bad data format",
                "00 80 40000000 6161                     | Bad data format",
                // Two bytes that become 2 GiB; and that are said to become three, but do not.
                "00 c3 02 80 7fffffff 0061               | a value of more than 1048576 bytes",
                "00 c3 02 03 0061                        | Bad data format",
                // A list, a set, a hash of 2^32 - 1 elements.
                "01 80 ffffffff 00                       | Bad data format",
                "02 80 ffffffff 00                       | Bad data format",
                "04 80 ffffffff 00                       | Bad data format",
                // 1,000,000 of which none has come.
                "04 80 000f4240                          | Bad data format",
                // A score that is no number.
                "05 01 0161 000000000000f87f             | Bad data format",
                // Something behind the value, no value at all, no such type.
                "00 0161 00                              | Bad data format",
                "''                                      | Bad data format",
                "63 00                                   | Bad data format",
                "0f 00                                   | a stream, and there are no streams here",
                "07 00                                   | a value of a module, and there are no modules here",
            })
    void whatClaimsTooMuchIsRefusedByName(String content, String error) {
        assertRefused(payload(HexFormat.of().parseHex(content.replace(" ", "")), 9), error);
    }

    @Test
    void versionsToComeAreRefused() {
        byte[] text = {0, 1, 'a'};
        for (int version : new int[] {18, 79, 81, 0xFFFF}) {
            assertRefused(payload(text, version), "DUMP payload version or checksum are wrong");
        }
        assertRefused(new byte[9], "DUMP payload version or checksum are wrong");
    }

    @Test
    void compressedStringsOfOneValueAreBoundedTogether() {
        // Each becomes 200,006 bytes: "a", repeated.
        StringBuilder content = new StringBuilder("0108");
        int repetitions = 757;
        String compressed = "0061" + "e0ff00".repeat(repetitions);
        int length = 1 + repetitions * 264;
        for (int i = 0; i < 8; i++) {
            content.append(String.format("c380%08x80%08x%s", compressed.length() / 2, length, compressed));
        }
        assertRefused(payload(HexFormat.of().parseHex(content), 9), "a value of more than 1048576 bytes");
    }
}
