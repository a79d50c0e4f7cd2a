package io.murmur.redis.resp;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The result of splitting a line into arguments by the rules of redis-cli and of inline commands. Spaces separate
 * arguments. Double quotes support the escapes {@code \n \r \t \b \a} and {@code \xHH}, and a backslash makes any other
 * character literal. Single quotes support only {@code \'}.
 */
public sealed interface QuotedWords {

    /** The arguments of a complete line. */
    record Complete(List<byte[]> words) implements QuotedWords {}

    /** The line has an unclosed quote. */
    record UnclosedQuote(char quote) implements QuotedWords {}

    /** The line has a syntax error. */
    record Invalid(String reason) implements QuotedWords {}

    /** Splits a line at the unquoted bytes that {@code isSpace} accepts. */
    static QuotedWords split(byte[] line, IntPredicate isSpace) {
        return new Splitter(line, isSpace).split();
    }

    /** Appends a byte as it is written between double quotes, using only printable ASCII. */
    static void appendEscaped(StringBuilder text, byte letter) {
        if (letter == '\\' || letter == '"') {
            text.append('\\').append((char) letter);
        } else if (letter >= ' ' && letter <= '~') {
            text.append((char) letter);
        } else {
            int known = Splitter.ESCAPED.indexOf(letter);
            text.append('\\')
                    .append(known < 0 ? "x" + HexFormat.of().toHexDigits(letter) : Splitter.ESCAPES.charAt(known));
        }
    }

    /** Single-pass tokenizer for one line. */
    final class Splitter {

        private static final String ESCAPES = "nrtba";
        private static final String ESCAPED = "\n\r\t\b\u0007";

        private final byte[] line;
        private final IntPredicate isSpace;
        private final ByteBuffer word;
        private int position;

        private Splitter(byte[] line, IntPredicate isSpace) {
            this.line = line;
            this.isSpace = isSpace;
            this.word = ByteBuffer.allocate(line.length);
        }

        private QuotedWords split() {
            List<byte[]> words = new ArrayList<>();
            while (true) {
                while (position < line.length && isSpace.test(line[position])) {
                    position++;
                }
                if (position == line.length) {
                    return new Complete(words);
                }
                word.clear();
                QuotedWords problem = readWord();
                if (problem != null) {
                    return problem;
                }
                words.add(Arrays.copyOf(word.array(), word.position()));
            }
        }

        private @Nullable QuotedWords readWord() {
            while (isAtWord()) {
                byte next = line[position++];
                if (next != '"' && next != '\'') {
                    word.put(next);
                } else if (!quoted(next)) {
                    return new UnclosedQuote((char) next);
                } else if (isAtWord()) {
                    return new Invalid("a closing quote must be followed by a space");
                }
            }
            return null;
        }

        /** Reads a quoted string into {@code word}, and returns whether the closing quote was found. */
        private boolean quoted(byte quote) {
            while (position < line.length) {
                byte next = line[position++];
                if (next == quote) {
                    return true;
                }
                boolean escapes = next == '\\' && position < line.length && (quote == '"' || line[position] == '\'');
                word.put(escapes ? escaped(quote) : next);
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

        private boolean isAtWord() {
            return position < line.length && !isSpace.test(line[position]);
        }
    }
}
