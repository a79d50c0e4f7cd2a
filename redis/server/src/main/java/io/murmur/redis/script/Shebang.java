package io.murmur.redis.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parsed first line of a script or library, such as {@code #!lua name=mine}.
 *
 * @param tokens the engine with its {@code #!} prefix, followed by the options; empty if a quote is unclosed
 * @param text the full source code with the shebang commented out, which preserves line numbers
 */
record Shebang(List<String> tokens, byte[] text) {

    /** The tokenizer's quote character while it is outside a quoted string. */
    private static final char NONE = 0;

    /** Returns whether source code starts with a shebang. */
    static boolean isPresent(byte[] text) {
        return text.length >= 2 && text[0] == '#' && text[1] == '!';
    }

    /** Parses the shebang of a script, or returns null if the line is not terminated. */
    static @Nullable Shebang of(byte[] text) {
        int end = 0;
        while (end < text.length && text[end] != '\n') {
            end++;
        }
        if (end == text.length) {
            return null;
        }
        return new Shebang(tokens(new String(text, 0, end, UTF_8)), replacePrefix(text, '-', '-'));
    }

    /** Restores the original source code from {@link #text}. */
    static byte[] original(byte[] text) {
        return replacePrefix(text, '#', '!');
    }

    private static byte[] replacePrefix(byte[] text, char first, char second) {
        byte[] copy = text.clone();
        copy[0] = (byte) first;
        copy[1] = (byte) second;
        return copy;
    }

    private static List<String> tokens(String line) {
        List<String> tokens = new ArrayList<>();
        StringBuilder token = new StringBuilder();
        char quote = NONE;
        for (char letter : (line + " ").toCharArray()) {
            if (letter == quote) {
                quote = NONE;
            } else if (quote == NONE && (letter == '"' || letter == '\'')) {
                quote = letter;
            } else if (quote != NONE || !Character.isWhitespace(letter)) {
                token.append(letter);
            } else if (!token.isEmpty()) {
                tokens.add(token.toString());
                token.setLength(0);
            }
        }
        return quote == NONE ? tokens : List.of();
    }
}
