package io.murmur.redis.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.murmur.model.Glob;
import io.murmur.redis.command.data.CommandLine;
import java.time.Duration;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GlobTest {

    private static boolean matches(String pattern, String key) {
        return new Glob(pattern.getBytes(ISO_8859_1)).matches(key.getBytes(ISO_8859_1));
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "*, anything, true",
                "*, \"\", true",
                "**, \"\", false",
                "\"\", \"\", true",
                "\"\", a, false",
                "h?llo, hello, true",
                "h?llo, hllo, false",
                "h*llo, hllo, true",
                "h*llo, heeeello, true",
                "h*llo, hello!, false",
                "h[ae]llo, hallo, true",
                "h[ae]llo, hillo, false",
                "h[^e]llo, hallo, true",
                "h[^e]llo, hello, false",
                "h[a-c]llo, hbllo, true",
                "h[c-a]llo, hbllo, true",
                "h[a-c]llo, hdllo, false",
                "h\\*llo, h*llo, true",
                "h\\*llo, hello, false",
                "[\\]], ], true",
                "[ab, a, true",
                "[ab, c, false",
                "[, [, false",
                "a\\, a\\, true",
                "*a*b*c, xxaxxbxxc, true",
                "*a*b*c, xxaxxcxxb, false",
                "user:*:name, user:1:2:name, true",
                "[a-, -, true",
                "[^], x, true",
                "a**, a, true",
                "?, é, true"
            })
    void matchesLikeRedis(String pattern, String key, boolean expected) {
        assertEquals(expected, matches(pattern, key));
    }

    @Test
    void avoidsExponentialBacktracking() {
        String pattern = "a*".repeat(200) + "b";

        assertTimeoutPreemptively(Duration.ofSeconds(10), () -> assertFalse(matches(pattern, "a".repeat(10_000))));
    }

    @Test
    void rejectsOversizedPattern() {
        assertEquals("[\"0\", []]", new CommandLine().execute("SCAN 0 COUNT 10000 MATCH " + "a".repeat(1024)));
        for (String line : new String[] {"KEYS ", "SCAN 0 MATCH "}) {
            assertEquals(
                    "(error) ERR pattern too long: 1.0 KiB (1,025 B); at most 1 KiB are allowed",
                    new CommandLine().execute(line + "a".repeat(1025)));
        }
    }

    @Test
    void agreesWithRegularExpressions() {
        String[] elements = {"a", "b", "*", "*", "?", "[^a]", "[a-b]", "\\c"};
        Random random = new Random(1);
        for (int round = 0; round < 1000; round++) {
            // The padding moves the random elements across the boundary of a 64-bit word.
            String padding = round % 2 == 0 ? "" : "x".repeat(random.nextInt(58, 66));
            String pattern = (padding.isEmpty() ? "" : "*" + padding) + randomText(random, elements);
            Pattern regex =
                    Pattern.compile(pattern.replace("?", ".").replace("*", ".*").replace("\\", ""));
            Glob glob = new Glob(pattern.getBytes(ISO_8859_1));
            for (int i = 0; i < 10; i++) {
                String key = padding + randomText(random, "a", "b", "c");
                assertEquals(regex.matcher(key).matches(), glob.matches(key.getBytes(ISO_8859_1)), pattern + " " + key);
            }
        }
    }

    private static String randomText(Random random, String... parts) {
        return random.ints(random.nextInt(1, 7), 0, parts.length)
                .mapToObj(i -> parts[i])
                .collect(Collectors.joining());
    }

    @Test
    void prefixPatternEscapesWildcardsAndAcceptsLongPrefixes() {
        byte[] prefix = "*[\\?".repeat(500).getBytes(ISO_8859_1);
        Glob glob = new Glob(Glob.prefixPattern(prefix));
        assertTrue(glob.matches(prefix));
        prefix[0] = 'x';
        assertFalse(glob.matches(prefix));
    }
}
