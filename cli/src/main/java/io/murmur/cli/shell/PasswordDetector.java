package io.murmur.cli.shell;

import java.util.Locale;
import java.util.regex.Pattern;

/** Detects command lines that contain passwords and must not be saved in the history. */
final class PasswordDetector {

    /** Matched after quotes are removed. A false positive is better than a saved password. */
    private static final Pattern PASSWORD_COMMANDS = Pattern.compile(
            "AUTH\\b|HELLO\\b.*\\bAUTH\\b|ACL +SETUSER\\b|CONFIG +SET\\b.*(PASS|AUTH)|MIGRATE\\b.*\\bAUTH2?\\b",
            Pattern.DOTALL);

    private PasswordDetector() {}

    static boolean containsPassword(String line) {
        String plain =
                line.toUpperCase(Locale.ROOT).replaceAll("[\"'\\s]+", " ").strip();
        return PASSWORD_COMMANDS.matcher(plain).lookingAt();
    }
}
