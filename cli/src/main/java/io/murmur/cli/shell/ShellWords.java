package io.murmur.cli.shell;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of splitting a UTF-8 line into arguments by the rules of redis-cli. Spaces separate arguments. Double
 * quotes support the escapes {@code \n \r \t \b \a} and {@code \xHH}, and a backslash makes any other character
 * literal. Single quotes support only {@code \'}.
 */
sealed interface ShellWords {

    /** The arguments of a complete line. */
    record Complete(List<byte[]> words) implements ShellWords {}

    /** The line has an unclosed quote and continues on the next line. */
    record UnclosedQuote(char quote) implements ShellWords {}

    /** The line has a syntax error. */
    record Invalid(String reason) implements ShellWords {}

    static ShellWords of(String line) {
        return new Splitter(line.getBytes(StandardCharsets.UTF_8)).split();
    }

    /** Decodes an argument as UTF-8. */
    static String text(byte[] word) {
        return new String(word, StandardCharsets.UTF_8);
    }

    static byte[] bytes(String word) {
        return word.getBytes(StandardCharsets.UTF_8);
    }

    /** Single-pass tokenizer for one line. */
    final class Splitter {

        private static final String ESCAPES = "nrtba";
        private static final String ESCAPED = "\n\r\t\b\u0007";

        private final byte[] line;
        private int position;

        private Splitter(byte[] line) {
            this.line = line;
        }

        private ShellWords split() {
            List<byte[]> words = new ArrayList<>();
            while (true) {
                while (position < line.length && isSpace(line[position])) {
                    position++;
                }
                if (position == line.length) {
                    return new Complete(words);
                }
                ByteArrayOutputStream word = new ByteArrayOutputStream();
                ShellWords problem = word(word);
                if (problem != null) {
                    return problem;
                }
                words.add(word.toByteArray());
            }
        }

        private @Nullable ShellWords word(ByteArrayOutputStream word) {
            while (position < line.length && !isSpace(line[position])) {
                byte next = line[position++];
                if (next != '"' && next != '\'') {
                    word.write(next);
                } else if (!quoted(next, word)) {
                    return new UnclosedQuote((char) next);
                } else if (position < line.length && !isSpace(line[position])) {
                    return new Invalid("a closing quote must be followed by a space");
                }
            }
            return null;
        }

        /** Reads a quoted string into {@code word}, and returns whether the closing quote was found. */
        private boolean quoted(byte quote, ByteArrayOutputStream word) {
            while (position < line.length) {
                byte next = line[position++];
                if (next == quote) {
                    return true;
                }
                boolean escapes = next == '\\' && position < line.length && (quote == '"' || line[position] == '\'');
                word.write(escapes ? escaped(quote) : next);
            }
            return false;
        }

        private byte escaped(byte quote) {
            byte next = line[position++];
            if (quote == '\'') {
                return next;
            }
            if (next == 'x' && position + 1 < line.length && digit(position) >= 0 && digit(position + 1) >= 0) {
                position += 2;
                return (byte) (digit(position - 2) << 4 | digit(position - 1));
            }
            int known = ESCAPES.indexOf(next);
            return known < 0 ? next : (byte) ESCAPED.charAt(known);
        }

        private int digit(int index) {
            return Character.digit((char) line[index], 16);
        }

        private static boolean isSpace(byte next) {
            return next == ' ' || next == '\t' || next == '\n' || next == '\r';
        }
    }
}
