package io.murmur.redis.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * First line of a script or a library, as {@code #!lua name=mine}.
 *
 * @param words {@code #!} and the engine as one word, and its options; none when a quote is not closed
 * @param text all of it as Lua takes it: with a comment in place of the line, so that the others keep their numbers
 */
record Shebang(List<String> words, byte[] text) {

    /** No quote is open. */
    private static final char NONE = 0;

    /** Returns whether a text begins with such a line. */
    static boolean isIn(byte[] text) {
        return text.length >= 2 && text[0] == '#' && text[1] == '!';
    }

    /** Returns that of a text; null when it has no end. */
    static @Nullable Shebang of(byte[] text) {
        int end = 0;
        while (end < text.length && text[end] != '\n') {
            end++;
        }
        if (end == text.length) {
            return null;
        }
        return new Shebang(words(new String(text, 0, end, UTF_8)), beginning(text, '-', '-'));
    }

    /** Returns the text of which {@link #text} was made. */
    static byte[] original(byte[] text) {
        return beginning(text, '#', '!');
    }

    private static byte[] beginning(byte[] text, char first, char second) {
        byte[] copy = text.clone();
        copy[0] = (byte) first;
        copy[1] = (byte) second;
        return copy;
    }

    private static List<String> words(String line) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        char quote = NONE;
        for (char letter : (line + " ").toCharArray()) {
            if (letter == quote) {
                quote = NONE;
            } else if (quote == NONE && (letter == '"' || letter == '\'')) {
                quote = letter;
            } else if (quote != NONE || !Character.isWhitespace(letter)) {
                word.append(letter);
            } else if (!word.isEmpty()) {
                words.add(word.toString());
                word.setLength(0);
            }
        }
        return quote == NONE ? words : List.of();
    }
}
