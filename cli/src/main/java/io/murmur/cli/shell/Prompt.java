package io.murmur.cli.shell;

import io.murmur.redis.resp.QuotedWords;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jline.reader.Candidate;
import org.jline.reader.CompletingParsedLine;
import org.jline.reader.EOFError;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReader.SuggestionType;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.Parser;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.DefaultHighlighter;
import org.jline.reader.impl.history.DefaultHistory;
import org.jline.terminal.Terminal;
import org.jline.terminal.Terminal.Signal;
import org.jline.utils.AttributedString;
import org.jspecify.annotations.Nullable;

/** The shell's interactive prompt, with line editing, completion, syntax hints and history. */
final class Prompt {

    private final Terminal terminal;
    private final ShellSession session;
    private final Shell shell;
    private final LineReader reader;

    /**
     * Creates a prompt on the given terminal.
     *
     * @param history the history file, or null to save no history
     * @param shells creates the interpreter for a given output stream
     */
    Prompt(Terminal terminal, ShellSession session, @Nullable Path history, Function<OutputStream, Shell> shells) {
        this.terminal = terminal;
        this.session = session;
        this.shell = shells.apply(terminal.output());
        LineReaderBuilder builder = LineReaderBuilder.builder()
                .terminal(terminal)
                .appName("murmur")
                .parser(this::parse)
                .highlighter(new Hints())
                .history(new PasswordFilteringHistory())
                .completer((in, line, candidates) ->
                        shell.catalog().completions(line.words().subList(0, line.wordIndex()), line.word()).stream()
                                .map(Candidate::new)
                                .forEach(candidates::add))
                // Treat '!' literally, not as history expansion.
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .option(LineReader.Option.CASE_INSENSITIVE, true)
                .variable(LineReader.SECONDARY_PROMPT_PATTERN, "%M> ");
        if (history != null && createHistoryFile(history)) {
            builder.variable(LineReader.HISTORY_FILE, history);
        }
        this.reader = builder.build();
        reader.setAutosuggestion(SuggestionType.TAIL_TIP);
    }

    /** Creates the history file, accessible only to its owner, if it is missing. Returns false on failure. */
    private static boolean createHistoryFile(Path history) {
        try {
            Files.createDirectories(history.toAbsolutePath().getParent());
            if (!Files.exists(history)) {
                Files.createFile(
                        history, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            }
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    /** Reads and runs commands until EOF or a quit command. */
    void run() throws IOException {
        shell.loadCommandDocs();
        while (true) {
            String line;
            try {
                line = reader.readLine(prompt());
            } catch (UserInterruptException e) {
                continue;
            } catch (EndOfFileException e) {
                return;
            }
            boolean wasConnected = session.isConnected();
            Terminal.SignalHandler before = terminal.handle(Signal.INT, ignored -> session.interrupt());
            try {
                if (shell.run(line) == Shell.LineResult.QUIT) {
                    return;
                }
                if (wasConnected && !session.isConnected()) {
                    shell.reconnect();
                }
            } finally {
                terminal.handle(Signal.INT, before);
            }
        }
    }

    private String prompt() {
        return session.isConnected() ? session.currentAddress() + "> " : "not connected> ";
    }

    /** Parses the input for JLine. An unclosed quote continues on the next line. */
    private ParsedLine parse(String line, int cursor, Parser.ParseContext context) {
        if (context == Parser.ParseContext.COMPLETE) {
            return TypedLine.upTo(line.substring(0, cursor), cursor);
        }
        if (ShellWords.of(line) instanceof QuotedWords.UnclosedQuote open) {
            throw new EOFError(-1, -1, "an open quote", String.valueOf(open.quote()));
        }
        return TypedLine.upTo(line, cursor);
    }

    /**
     * The words up to the cursor.
     *
     * @param word the word being typed; empty after a space
     */
    private record TypedLine(List<String> words, String word, String line, int cursor) implements CompletingParsedLine {

        static TypedLine upTo(String line, int cursor) {
            List<String> words = ShellWords.of(line) instanceof QuotedWords.Complete whole
                    ? new ArrayList<>(
                            whole.words().stream().map(ShellWords::text).toList())
                    : new ArrayList<>();
            if (words.isEmpty() || Character.isWhitespace(line.charAt(line.length() - 1))) {
                words.add("");
            }
            return new TypedLine(words, words.get(words.size() - 1), line, cursor);
        }

        @Override
        public int wordCursor() {
            return word.length();
        }

        @Override
        public int wordIndex() {
            return words.size() - 1;
        }

        /** Returns the completion unchanged, because names of commands and options need no quotes. */
        @Override
        public CharSequence escape(CharSequence candidate, boolean isComplete) {
            return candidate;
        }

        @Override
        public int rawWordCursor() {
            return word.length();
        }

        @Override
        public int rawWordLength() {
            return word.length();
        }
    }

    /** Shows the command's remaining syntax after the input, without highlighting the input itself. */
    private final class Hints extends DefaultHighlighter {
        @Override
        public AttributedString highlight(LineReader in, String buffer) {
            String hint = hint(buffer);
            int freeColumns = terminal.getSize().getColumns() - prompt().length() - buffer.length() - 1;
            in.setTailTip(freeColumns < hint.length() ? hint.substring(0, Math.max(0, freeColumns)) : hint);
            return new AttributedString(buffer);
        }

        private String hint(String line) {
            if (!(ShellWords.of(line) instanceof QuotedWords.Complete whole)
                    || whole.words().isEmpty()) {
                return "";
            }
            String hint = shell.catalog()
                    .hint(whole.words().stream().map(ShellWords::text).toList());
            return hint.isEmpty() || line.endsWith(" ") ? hint : " " + hint;
        }
    }

    /** History that omits lines containing passwords. */
    private static final class PasswordFilteringHistory extends DefaultHistory {
        @Override
        public void add(Instant time, String line) {
            if (!PasswordDetector.containsPassword(line)) {
                super.add(time, line);
            }
        }
    }
}
