package io.murmur.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests parsing and formatting of RESP replies. */
class ReplyFormatTest {

    private static ServerReply read(String bytes) throws IOException {
        ByteArrayInputStream in = new ByteArrayInputStream(bytes.getBytes(StandardCharsets.ISO_8859_1));
        ServerReply answer = new ServerReplyReader(in).read();
        assertThat(in.available()).isZero();
        return answer;
    }

    private static String terminal(String bytes) throws IOException {
        return new String(ReplyFormat.TERMINAL.of(read(bytes)), StandardCharsets.UTF_8);
    }

    private static String raw(String bytes) throws IOException {
        return new String(ReplyFormat.RAW.of(read(bytes)), StandardCharsets.ISO_8859_1);
    }

    @Test
    void formatsScalarsWithTypeLabels() throws IOException {
        assertThat(terminal("+OK\r\n")).isEqualTo("OK\n");
        assertThat(terminal("-ERR no\r\n")).isEqualTo("(error) ERR no\n");
        assertThat(terminal("!6\r\nERR no\r\n")).isEqualTo("(error) ERR no\n");
        assertThat(terminal(":-42\r\n")).isEqualTo("(integer) -42\n");
        assertThat(terminal("$4\r\na\"\r\n\r\n")).isEqualTo("\"a\\\"\\r\\n\"\n");
        assertThat(terminal("$2\r\n\u0000\u00e9\r\n")).isEqualTo("\"\\x00\\xe9\"\n");
        assertThat(terminal("$-1\r\n")).isEqualTo("(nil)\n");
        assertThat(terminal("*-1\r\n")).isEqualTo("(nil)\n");
        assertThat(terminal("_\r\n")).isEqualTo("(nil)\n");
        assertThat(terminal(",1.5\r\n")).isEqualTo("(double) 1.5\n");
        assertThat(terminal("(12345678901234567890\r\n")).isEqualTo("(big number) 12345678901234567890\n");
        assertThat(terminal("#t\r\n")).isEqualTo("(true)\n");
        assertThat(terminal("#f\r\n")).isEqualTo("(false)\n");
        assertThat(terminal("=7\r\ntxt:a\nb\r\n")).isEqualTo("a\nb\n");
    }

    @Test
    void labelsEmptyCollections() throws IOException {
        assertThat(terminal("*0\r\n")).isEqualTo("(empty array)\n");
        assertThat(terminal("~0\r\n")).isEqualTo("(empty set)\n");
        assertThat(terminal("%0\r\n")).isEqualTo("(empty hash)\n");
        assertThat(raw("*0\r\n")).isEqualTo("\n");
    }

    @Test
    void numbersAndIndentsNestedElements() throws IOException {
        assertThat(terminal("*3\r\n$1\r\na\r\n*2\r\n:1\r\n*1\r\n:2\r\n~1\r\n+x\r\n"))
                .isEqualTo("""
                        1) "a"
                        2) 1) (integer) 1
                           2) 1) (integer) 2
                        3) 1~ x
                        """);
    }

    @Test
    void alignsElementNumbers() throws IOException {
        assertThat(terminal("*10\r\n" + ":7\r\n".repeat(9) + "*2\r\n:1\r\n:2\r\n"))
                .startsWith(" 1) (integer) 7\n 2) (integer) 7\n")
                .endsWith(" 9) (integer) 7\n10) 1) (integer) 1\n    2) (integer) 2\n");
    }

    @Test
    void formatsMaps() throws IOException {
        assertThat(terminal("%3\r\n$1\r\nk\r\n:1\r\n+l\r\n*2\r\n:2\r\n:3\r\n+m\r\n*0\r\n"))
                .isEqualTo("1# \"k\" => (integer) 1\n2# l => \n   1) (integer)"
                        + " 2\n   2) (integer) 3\n3# m => (empty array)\n");
    }

    @Test
    void rawFormatPrintsUnmodifiedBytes() throws IOException {
        assertThat(raw("$4\r\na\u0000\u00ff\n\r\n")).isEqualTo("a\u0000\u00ff\n\n");
        assertThat(raw(":5\r\n")).isEqualTo("5\n");
        assertThat(raw("$-1\r\n")).isEqualTo("\n");
        assertThat(raw("*3\r\n+a\r\n*2\r\n+b\r\n+c\r\n+d\r\n")).isEqualTo("a\nb\nc\nd\n");
        assertThat(raw("%2\r\n+a\r\n:1\r\n+b\r\n#t\r\n")).isEqualTo("a 1\nb (true)\n");
    }

    @Test
    void printsTextRepliesUnquoted() throws IOException {
        byte[] shown = ReplyFormat.TERMINAL.of(
                read("$9\r\na:1\r\nb:2\n\r\n".replace("$9", "$9")),
                List.of(ShellWords.bytes("cluster"), ShellWords.bytes("info")));

        assertThat(new String(shown, StandardCharsets.UTF_8)).isEqualTo("a:1\r\nb:2\n\n");
        assertThat(ReplyFormat.TERMINAL.of(
                        read("$1\r\na\r\n"), List.of(ShellWords.bytes("GET"), ShellWords.bytes("info"))))
                .asString()
                .isEqualTo("\"a\"\n");
    }

    @Test
    void skipsAttributes() throws IOException {
        assertThat(terminal("|1\r\n+ttl\r\n:3600\r\n$1\r\nv\r\n")).isEqualTo("\"v\"\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HTTP/1.1 400\r\n",
                "$-2\r\n",
                "$99999999999\r\n",
                "$x\r\n",
                "$1\r\nab\r\n",
                "#x\r\n",
                "=2\r\nab\r\n",
                "+a\rb\r\n",
                "_x\r\n"
            })
    void rejectsMalformedReply(String bytes) {
        Assertions.assertThatThrownBy(() -> read(bytes))
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(EOFException.class);
    }

    @Test
    void rejectsOverlongLineAndExcessiveNesting() {
        Assertions.assertThatThrownBy(() -> read("+" + "a".repeat(100_000)))
                .hasMessageContaining("reply line is longer than");
        Assertions.assertThatThrownBy(() -> read("*1\r\n".repeat(100_000))).hasMessageContaining("levels");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "+O", "$5\r\nab", "*2\r\n:1\r\n", "$1000000\r\n", "*1000000\r\n"})
    void truncatedReplyThrowsEof(String bytes) {
        Assertions.assertThatThrownBy(() -> read(bytes)).isInstanceOf(EOFException.class);
    }
}
