package io.murmur.cli;

import io.murmur.cli.common.Subcommand;
import io.murmur.protocol.WireCredentials;
import io.murmur.security.SecretHash;
import io.murmur.security.Users;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur user}: prints an entry for the users file. */
@Command(
        name = "user",
        description = "Print an entry for the users file.",
        footer = {
            "",
            "On a terminal, prompts twice for the password without echo. If input or output",
            "is redirected, reads the password from the first line of standard input.",
            "Examples:",
            "  ./murmur user alice                          # and copy what it prints",
            "  ./murmur user alice <password >>users.yaml",
            "  ./murmur user robot --token >>users.yaml     # the token itself goes to standard error",
            "  ./murmur user prometheus --token --right '*=monitor'",
            "  ./murmur user shop --right 'default=~shop:*' --channel '&shop.*'"
        })
final class UserCommand extends Subcommand {

    @Parameters(paramLabel = "NAME", description = "the user's name")
    private String name = "";

    @Option(names = "--token", description = "generate a token instead of reading a password")
    private boolean token;

    @Option(
            names = "--right",
            paramLabel = "CACHE=RIGHT",
            description = "grant read, write, monitor, admin or a key rule (~PATTERN, %%R~PATTERN, %%W~PATTERN) on a"
                    + " cache, or on * for all caches; repeatable (default: *=read)")
    private List<String> rights = new ArrayList<>();

    @Option(
            names = "--channel",
            paramLabel = "&PATTERN",
            description = "allow the channels that match; repeatable (default: none with a key rule or with only"
                    + " monitor, otherwise all)")
    private List<String> channels = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        PrintWriter out = out();
        PrintWriter err = err();
        try {
            String entry = entry(Users.checkedName(name), err);
            out.print(entry);
            out.flush();
            return 0;
        } catch (IllegalArgumentException e) {
            err.println("murmur user: " + e.getMessage());
            return 2;
        } finally {
            err.flush();
        }
    }

    /**
     * Returns the console, or null without a terminal. The launcher sets {@code jdk.console} to keep this Java 21
     * behaviour.
     */
    @SuppressWarnings("SystemConsoleNull")
    private static @Nullable Console console() {
        return System.console();
    }

    private String entry(String user, PrintWriter err) throws IOException {
        Map<String, List<String>> byCache = rightsByCache();
        // Rejects an invalid rule before a password is read or a token is shown.
        Users.user(user, SecretHash.OfToken.of(""), byCache, channels);
        String secret;
        if (token) {
            String newToken = SecretHash.OfToken.newToken();
            err.println("token (shown only once): " + newToken);
            secret = "token: " + SecretHash.OfToken.of(newToken).text();
        } else {
            Console console = console();
            String password = console == null ? line() : promptPassword(console);
            int bytes = password.getBytes(StandardCharsets.UTF_8).length;
            if (bytes < 1 || bytes > WireCredentials.MAX_SECRET_BYTES) {
                throw new IllegalArgumentException("the password must be 1 to " + WireCredentials.MAX_SECRET_BYTES
                        + " bytes long, but is " + bytes);
            }
            secret = "password: " + SecretHash.OfPassword.create(password).text();
        }
        String allRights = byCache.entrySet().stream()
                .map(each -> '"' + each.getKey() + "\": " + list(each.getValue()))
                .collect(Collectors.joining(", "));
        return String.format("- name: %s%n  %s%n  rights: { %s }%n", quoted(user), secret, allRights)
                + (channels.isEmpty() ? "" : String.format("  channels: %s%n", list(channels)));
    }

    private Map<String, List<String>> rightsByCache() {
        Map<String, List<String>> byCache = new LinkedHashMap<>();
        for (String right : rights.isEmpty() ? List.of("*=read") : rights) {
            int equals = right.indexOf('=');
            if (equals < 0) {
                throw new IllegalArgumentException(
                        "--right needs a cache and a right, such as orders=read, but was '" + right + "'");
            }
            byCache.computeIfAbsent(right.substring(0, equals), cache -> new ArrayList<>())
                    .add(right.substring(equals + 1));
        }
        return byCache;
    }

    /** Formats permissions and rules as a YAML list. */
    private static String list(List<String> texts) {
        return texts.stream()
                .map(text -> text.matches("[a-z]+") ? text : quoted(text))
                .collect(Collectors.joining(", ", "[", "]"));
    }

    private static String quoted(String text) {
        return "'" + text.replace("'", "''") + "'";
    }

    private static String promptPassword(Console console) {
        char[] password = console.readPassword("password: ");
        char[] confirmation = console.readPassword("repeat password: ");
        if (password == null || !Arrays.equals(password, confirmation)) {
            throw new IllegalArgumentException("the passwords do not match");
        }
        return new String(password);
    }

    private static String line() throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        String line = in.readLine();
        return line == null ? "" : line;
    }
}
