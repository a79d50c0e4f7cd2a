package io.murmur.cli.shell;

import io.murmur.redis.resp.QuotedWords;
import java.nio.charset.StandardCharsets;

/** Converts between the text that a user types and the arguments of a command, which are UTF-8. */
final class ShellWords {

    private ShellWords() {}

    /** Splits a line into arguments. A line with an unclosed quote continues on the next line. */
    static QuotedWords of(String line) {
        return QuotedWords.split(bytes(line), next -> next == ' ' || next == '\t' || next == '\n' || next == '\r');
    }

    /** Decodes an argument as UTF-8. */
    static String text(byte[] word) {
        return new String(word, StandardCharsets.UTF_8);
    }

    static byte[] bytes(String word) {
        return word.getBytes(StandardCharsets.UTF_8);
    }
}
