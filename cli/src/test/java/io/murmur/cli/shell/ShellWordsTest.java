package io.murmur.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.resp.QuotedWords;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShellWordsTest {

    /** Splits a line and decodes the arguments as ISO-8859-1, one character per byte. */
    private static List<String> words(String line) {
        return ((QuotedWords.Complete) ShellWords.of(line))
                .words().stream()
                        .map(word -> new String(word, StandardCharsets.ISO_8859_1))
                        .toList();
    }

    @Test
    void splitsAtWhitespace() {
        assertThat(words("  SET\tkey  value ")).containsExactly("SET", "key", "value");
        assertThat(words("")).isEmpty();
        assertThat(words(" \t ")).isEmpty();
    }

    @Test
    void doubleQuotesSupportEscapes() {
        assertThat(words("\"a b\"")).containsExactly("a b");
        assertThat(words("\"\\n\\r\\t\\b\\a\"")).containsExactly("\n\r\t\b\u0007");
        assertThat(words("\"\\x00\\xfF\\x7e\"")).containsExactly("\u0000\u00ff~");
        assertThat(words("\"\\\"\\\\\\q\"")).containsExactly("\"\\q");
        assertThat(words("\"\\xg0\\x1\"")).as("no two digits").containsExactly("xg0x1");
        assertThat(words("\"it's\"")).containsExactly("it's");
    }

    @Test
    void singleQuotesEscapeOnlyQuote() {
        assertThat(words("'a b'")).containsExactly("a b");
        assertThat(words("'it\\'s'")).containsExactly("it's");
        assertThat(words("'\\n\\x00\"'")).containsExactly("\\n\\x00\"");
    }

    @Test
    void backslashIsLiteralOutsideQuotes() {
        assertThat(words("a\\nb \\connect")).containsExactly("a\\nb", "\\connect");
    }

    @Test
    void supportsEmptyArgumentsAndMidWordQuotes() {
        assertThat(words("SET key \"\" ''")).containsExactly("SET", "key", "", "");
        assertThat(words("a\"b c\"")).containsExactly("ab c");
    }

    @Test
    void encodesTextAsUtf8() {
        assertThat(ShellWords.text(((QuotedWords.Complete) ShellWords.of("'grüße' ☃"))
                        .words()
                        .get(0)))
                .isEqualTo("grüße");
    }

    @Test
    void quotedOutputParsesToSameBytes() {
        byte[] all = new byte[256];
        for (int i = 0; i < all.length; i++) {
            all[i] = (byte) i;
        }

        assertThat(((QuotedWords.Complete) ShellWords.of(ReplyFormat.quoted(all))).words())
                .singleElement()
                .isEqualTo(all);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SET key \"", "\"a\\\"", "a\"b", "\"a\nb", "\"\\"})
    void detectsUnclosedDoubleQuote(String line) {
        assertThat(ShellWords.of(line)).isEqualTo(new QuotedWords.UnclosedQuote('"'));
    }

    @Test
    void detectsUnclosedSingleQuote() {
        assertThat(ShellWords.of("'a\\'")).isEqualTo(new QuotedWords.UnclosedQuote('\''));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"a\"b", "'a''b'", "\"a\"\"\""})
    void requiresSpaceAfterClosingQuote(String line) {
        assertThat(ShellWords.of(line)).isInstanceOf(QuotedWords.Invalid.class);
    }
}
