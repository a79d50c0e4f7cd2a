package io.murmur.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies that the troubleshooting page lists the errors that the code can produce. */
class TroubleshootingPageTest {

    /** Upper-case words that start a string in the Redis server, but are not error codes. */
    private static final Set<String> OTHER_WORDS =
            Set.of("BYFLOAT", "BYRADIUS", "DUMP", "FROMMEMBER", "IDLE", "RETRYCOUNT", "STORE", "TIME");

    private static String page() throws IOException {
        return Files.readString(Sources.ROOT.resolve("docs/guides/troubleshooting.md"));
    }

    private static List<String> findAll(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(MatchResult::group)
                .toList();
    }

    private static List<Path> sourcesIn(String folder) throws IOException {
        return Sources.endingWith(".java").stream()
                .filter(source -> source.startsWith(Sources.ROOT.resolve(folder)))
                .toList();
    }

    @Test
    void listsExactlyTheRedisErrorCodes() throws IOException {
        Set<String> codes = new TreeSet<>();
        for (Path source : sourcesIn("redis/server/src/main")) {
            String regex =
                    source.endsWith("ClusterErrors.java") ? "(?<=\")[A-Z]{3,}" : "(?<=\")[A-Z]{3,}(?= [A-Za-z\"])";
            codes.addAll(findAll(regex, Files.readString(source)));
        }
        codes.removeAll(OTHER_WORDS);
        codes.remove("ERR");

        assertThat(findAll("(?m)(?<=^\\| `|`, `)[A-Z]{3,}(?=`)", page())).hasSameElementsAs(codes);
    }

    @Test
    void listsExactlyTheJavaExceptions() throws IOException {
        List<String> exceptions = sourcesIn("client-java/src/main/java/io/murmur/client").stream()
                .filter(source -> Objects.requireNonNull(source.getParent()).endsWith("client"))
                .map(source -> source.getFileName().toString().replace(".java", ""))
                .filter(name -> name.endsWith("Exception") && !name.equals("MurmurException"))
                .toList();

        assertThat(findAll("\\w+Exception", page())).hasSameElementsAs(exceptions);
    }

    @ParameterizedTest
    @EnumSource
    void listsEveryCauseOfTimeouts(Failure.Timeout.Cause cause) throws IOException {
        String message = new Failure.Timeout(1, 2, Failure.Effect.NONE, cause).message();

        assertThat(page()).contains("| `" + message.replace("timeout: ", "") + "` |");
    }
}
