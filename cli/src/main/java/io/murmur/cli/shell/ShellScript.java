package io.murmur.cli.shell;

import io.murmur.model.PrintableText;
import io.murmur.security.TextInput;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs commands non-interactively, in order. Stops at the first failure and reports its position. */
final class ShellScript {

    private final Shell shell;
    private final OutputStream err;

    ShellScript(Shell shell, OutputStream err) {
        this.shell = shell;
        this.err = err;
    }

    /** Runs the commands, and returns whether all succeeded. */
    boolean run(List<String> commands) throws IOException {
        for (int i = 0; i < commands.size(); i++) {
            Shell.LineResult outcome = shell.run(commands.get(i));
            if (outcome == Shell.LineResult.QUIT) {
                return true;
            }
            if (outcome != Shell.LineResult.DONE) {
                return failed("command " + (i + 1), commands.get(i), outcome);
            }
        }
        return true;
    }

    /** Runs one command per line, and returns whether all succeeded. An unclosed quote continues on the next line. */
    boolean run(BufferedReader lines) throws IOException {
        int number = 1;
        int first = 1;
        String open = "";
        for (String line = readLine(lines, number); line != null; line = readLine(lines, ++number)) {
            String whole = open + line;
            Shell.LineResult outcome = shell.run(whole);
            switch (outcome) {
                case QUIT -> {
                    return true;
                }
                case FAILED -> {
                    return failed("line " + first, whole, outcome);
                }
                case OPEN -> open = whole + "\n";
                case DONE -> {
                    open = "";
                    first = number + 1;
                }
            }
        }
        return open.isEmpty() || failed("line " + first, open, Shell.LineResult.OPEN);
    }

    /** Reads a line. The reader decodes ahead, so the cause of a failure may be in a later line. */
    private static @Nullable String readLine(BufferedReader lines, int number) throws IOException {
        try {
            return lines.readLine();
        } catch (IOException e) {
            throw TextInput.unreadable("standard input from line " + number + " on", e);
        }
    }

    private boolean failed(String where, String line, Shell.LineResult outcome) throws IOException {
        String name = line.strip().split("\\s", 2)[0];
        String why = outcome == Shell.LineResult.OPEN ? " has an open quote" : " failed";
        err.write(ShellWords.bytes("murmur shell: " + where + " (" + PrintableText.line(name) + ")" + why + "\n"));
        err.flush();
        return false;
    }
}
