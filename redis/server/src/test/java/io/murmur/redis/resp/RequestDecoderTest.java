package io.murmur.redis.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestDecoderTest {

    private static final RequestDecoder.Bounds BOUNDS = new RequestDecoder.Bounds(1000, 1 << 20, 4 << 20);

    private final RequestDecoder decoder = new RequestDecoder(BOUNDS, bytes -> true);
    private final ByteBuf in = Unpooled.buffer();

    private List<String> decode(String text) throws ProtocolException {
        in.writeBytes(text.getBytes(ISO_8859_1));
        List<String> requests = new ArrayList<>();
        for (CommandRequest request = decoder.next(in); request != null; request = decoder.next(in)) {
            requests.add(request.rejection() == null ? text(request) : request.name() + ": " + request.rejection());
        }
        return requests;
    }

    private static String text(CommandRequest request) {
        List<String> arguments = new ArrayList<>();
        for (int index = 0; index < request.size(); index++) {
            arguments.add(new String(request.argument(index), ISO_8859_1));
        }
        return String.join("|", arguments);
    }

    private static String frame(byte[]... arguments) {
        StringBuilder frame = new StringBuilder("*" + arguments.length + "\r\n");
        for (byte[] argument : arguments) {
            frame.append('$')
                    .append(argument.length)
                    .append("\r\n")
                    .append(new String(argument, ISO_8859_1))
                    .append("\r\n");
        }
        return frame.toString();
    }

    @Test
    void decodesPipelineInOrder() throws Exception {
        String getAndPing = "*2\r\n$3\r\nGET\r\n$1\r\na\r\n*1\r\n$4\r\nPING\r\n";
        String set = "*3\r\n$3\r\nset\r\n$0\r\n\r\n$2\r\n\r\n\r\n";
        assertThat(decode(getAndPing + set)).containsExactly("GET|a", "PING", "set||\r\n");
    }

    @Test
    void emptyRequestsAreSkipped() throws Exception {
        assertThat(decode("*0\r\n*-1\r\n*-10\r\n\r\n\r\nPING\r\n*1\r\n$4\r\nPING\r\n"))
                .containsExactly("PING", "PING");
    }

    @Test
    void splitsInlineCommandsLikeRedis() throws Exception {
        assertThat(decode("set  a\tb\r\n")).containsExactly("set|a|b");
        assertThat(decode("set \"a b\" 'c d'\n")).containsExactly("set|a b|c d");
        assertThat(decode("set \"\\x41\\n\\\"\\q\" 'it\\'s \\n'\n")).containsExactly("set|A\n\"q|it's \\n");
        assertThat(decode("set k \"\"\n")).containsExactly("set|k|");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "*3000000000; invalid multibulk length",
                "*foo; invalid multibulk length",
                "*; invalid multibulk length",
                "*99999999999999999999999999; invalid multibulk length",
                "*1|foo; expected '$', got 'f'",
                "*3|$3|SET|$1|x|fooz; expected '$', got 'f'",
                "*3|$3|SET|$1|x|$-10; invalid bulk length",
                "*3|$3|SET|$1|x|$blabla; invalid bulk length",
                "*1|$1|ab; expected CRLF after a bulk string",
                "set \"\"\"test-key\"\"\" test-value; unbalanced quotes in request",
                "set \"a; unbalanced quotes in request",
                "set 'a'b; unbalanced quotes in request"
            })
    void rejectsMalformedInputWithRedisErrorText(String sent, String error) {
        assertThatThrownBy(() -> decode(sent.replace("|", "\r\n") + "\r\n"))
                .isInstanceOf(ProtocolException.class)
                .hasMessage(error);
    }

    @ParameterizedTest
    @CsvSource({"'', too big inline request", "*, too big mbulk count string", "'*1|$', too big bulk count string"})
    void rejectsOversizedUnterminatedLine(String prefix, String error) throws Exception {
        assertThat(decode(prefix.replace("|", "\r\n") + "\0".repeat(60_000))).isEmpty();
        assertThatThrownBy(() -> decode("x".repeat(10_000))).hasMessage(error);
    }

    @Test
    void limitsUnauthenticatedRequests() throws Exception {
        decoder.setBounds(RequestDecoder.Bounds.UNAUTHENTICATED);

        assertThat(decode("*3\r\n$4\r\nAUTH\r\n$1\r\na\r\n$1\r\nb\r\n")).hasSize(1);
        assertThatThrownBy(() -> decode("*11\r\n")).hasMessage("unauthenticated multibulk length");
        in.clear();
        assertThatThrownBy(() -> decode("*1\r\n$16385\r\n")).hasMessage("unauthenticated bulk length");
    }

    @Test
    void skipsOversizedValueWithoutHoldingIt() throws Exception {
        assertThat(decode("*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$8000000\r\n")).isEmpty();
        for (int part = 0; part < 8; part++) {
            assertThat(decode("x".repeat(1_000_000))).isEmpty();
            assertThat(in.readableBytes() + decoder.heldBytes()).isLessThan(100);
            in.discardReadBytes();
        }

        assertThat(decode("\r\n$2\r\nNX\r\n*1\r\n$4\r\nPING\r\n"))
                .containsExactly(
                        "set: ERR bad request: value too large: 7.6 MiB (8,000,000 B); at most 1 MiB are allowed"
                                + " (limits.max-value-bytes)",
                        "PING");
    }

    @Test
    void skipsOversizedCommandName() throws Exception {
        assertThat(decode(frame(new byte[(1 << 20) + 1]) + "PING\r\n"))
                .satisfiesExactly(
                        error -> assertThat(error)
                                .startsWith(": ERR bad request: value too large: 1.0 MiB (1,048,577 B)"),
                        next -> assertThat(next).isEqualTo("PING"));
    }

    @Test
    void skipsOversizedRequest() throws Exception {
        byte[] value = new byte[1 << 20];

        assertThat(decode(frame("RPUSH".getBytes(ISO_8859_1), value, value, value, value, value) + "PING\r\n"))
                .satisfiesExactly(
                        error -> assertThat(error).contains("rpush: ERR", "too large: more than 4 MiB"),
                        next -> assertThat(next).isEqualTo("PING"));
    }

    @Test
    void skipsRequestWithTooManyArguments() throws Exception {
        assertThat(decode("*1001\r\n$3\r\nDEL\r\n" + "$1\r\nk\r\n".repeat(1000) + "PING\r\n"))
                .satisfiesExactly(
                        error -> assertThat(error).contains("del: ERR", "too many arguments: 1001; at most 1000"),
                        next -> assertThat(next).isEqualTo("PING"));
    }

    @Test
    void acceptsKeyAboveTheValueLimit() throws Exception {
        decoder.setBounds(new RequestDecoder.Bounds(10, 4, 1 << 20));

        assertThat(decode("*2\r\n$3\r\nGET\r\n$8\r\nlong-key\r\n")).containsExactly("GET|long-key");
    }

    @Test
    void treatsLengthThatRedisRejectsAsCorruptInput() {
        assertThatThrownBy(() -> decode("*2\r\n$3\r\nGET\r\n$2000000000\r\n"))
                .isInstanceOf(ProtocolException.class)
                .hasMessageContainingAll("invalid bulk length", "1.9 GiB", "limits.max-value-bytes");
    }

    @Test
    void doesNotPreallocateAnnouncedLength() throws Exception {
        List<RequestDecoder> decoders = new ArrayList<>();
        RequestDecoder.Bounds bounds = new RequestDecoder.Bounds(1 << 20, 512 << 20, 1 << 30);
        // Allocating the announced 512 MiB in every decoder would exhaust the heap.
        for (int i = 0; i < 200; i++) {
            RequestDecoder each = new RequestDecoder(bounds, bytes -> true);
            ByteBuf announced = Unpooled.copiedBuffer("*1000000\r\n$536870912\r\nx", ISO_8859_1);
            assertThat(each.next(announced)).isNull();
            decoders.add(each);
        }
        assertThat(decoders)
                .isNotEmpty()
                .allSatisfy(each -> assertThat(each.heldBytes()).isPositive());
    }

    @Test
    void reassemblesFragmentedLargeArgument() throws Exception {
        Random random = new Random(1);
        byte[] value = new byte[700_001];
        random.nextBytes(value);
        String frame = frame("SET".getBytes(ISO_8859_1), value);
        List<String> decoded = new ArrayList<>();
        int from = 0;
        while (from < frame.length()) {
            int to = Math.min(frame.length(), from + 1 + random.nextInt(50_000));
            decoded.addAll(decode(frame.substring(from, to)));
            in.discardReadBytes();
            from = to;
        }
        assertThat(decoded).containsExactly("SET|" + new String(value, ISO_8859_1));
    }

    @Test
    void decodesInputSplitAtAnyOffset() throws Exception {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            StringBuilder stream = new StringBuilder();
            List<String> expected = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                byte[][] arguments = new byte[1 + random.nextInt(4)][];
                for (int w = 0; w < arguments.length; w++) {
                    arguments[w] = new byte[random.nextInt(20)];
                    random.nextBytes(arguments[w]);
                }
                expected.add(text(new CommandRequest(arguments)));
                stream.append(frame(arguments)).append(random.nextInt(3) == 0 ? "\r\n" : "");
            }
            RequestDecoder each = new RequestDecoder(BOUNDS, bytes -> true);
            ByteBuf buffer = Unpooled.buffer();
            List<String> decoded = new ArrayList<>();
            byte[] bytes = stream.toString().getBytes(ISO_8859_1);
            int from = 0;
            while (from < bytes.length) {
                int to = Math.min(bytes.length, from + 1 + random.nextInt(7));
                buffer.writeBytes(bytes, from, to - from);
                for (CommandRequest next = each.next(buffer); next != null; next = each.next(buffer)) {
                    decoded.add(text(next));
                }
                buffer.discardReadBytes();
                from = to;
            }
            assertThat(decoded).as("seed %d", seed).isEqualTo(expected);
        }
    }

    /** Corrupt input may be decoded or cause a protocol error, but must never cause another exception. */
    @Test
    void fuzzedInputCausesOnlyProtocolErrors() {
        String alphabet = "*$\r\n0123456789-:+\"'\\x \0aGET";
        int errors = 0;
        for (int seed = 0; seed < 20_000; seed++) {
            Random random = new Random(seed);
            byte[] bytes = new byte[random.nextInt(200)];
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] = random.nextInt(10) == 0
                        ? (byte) random.nextInt()
                        : (byte) alphabet.charAt(random.nextInt(alphabet.length()));
            }
            if (random.nextBoolean()) {
                byte[] whole = frame("SET".getBytes(ISO_8859_1), bytes).getBytes(ISO_8859_1);
                int at = random.nextInt(whole.length);
                whole[at] = (byte) alphabet.charAt(random.nextInt(alphabet.length()));
                bytes = Arrays.copyOf(whole, random.nextInt(whole.length + 1));
            }
            RequestDecoder each = new RequestDecoder(BOUNDS, any -> true);
            ByteBuf buffer = Unpooled.wrappedBuffer(bytes);
            try {
                CommandRequest request = each.next(buffer);
                while (request != null) {
                    assertThat(request.size()).isPositive();
                    request = each.next(buffer);
                }
                assertThat(each.heldBytes()).isLessThanOrEqualTo(BOUNDS.requestBytes());
            } catch (ProtocolException e) {
                errors++;
            }
        }
        assertThat(errors).isGreaterThan(1000);
    }

    @Test
    void manySmallArgumentsWaitForMemory() throws ProtocolException {
        int[] freeBytes = {2 * RequestDecoder.LARGE_VALUE_BYTES};
        RequestDecoder decoder = new RequestDecoder(new RequestDecoder.Bounds(1000, 1 << 20, 1 << 20), bytes -> {
            boolean fits = bytes <= freeBytes[0];
            freeBytes[0] -= fits ? bytes : 0;
            return fits;
        });
        String argument = "$1000\r\n" + "x".repeat(1000) + "\r\n";
        ByteBuf in = Unpooled.copiedBuffer("*300\r\n" + argument.repeat(300), StandardCharsets.US_ASCII);

        assertThat(decoder.next(in)).isNull();
        assertThat(in.readableBytes()).isEqualTo(107 * argument.length());

        freeBytes[0] = 1 << 20;
        CommandRequest request = Objects.requireNonNull(decoder.next(in));
        assertThat(request.size()).isEqualTo(300);
        assertThat(request.from(4).reservedBytes()).isEqualTo(4 * RequestDecoder.LARGE_VALUE_BYTES);
    }
}
