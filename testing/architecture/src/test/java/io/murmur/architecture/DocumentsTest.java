package io.murmur.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pages that name classes, messages, invariants and planted bugs: what they name is there, and what is there is named. */
class DocumentsTest {

    private static String page(String name) throws IOException {
        return Files.readString(Sources.ROOT.resolve("docs").resolve(name));
    }

    private static Set<String> found(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(MatchResult::group).collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void everyMessageHasARowAndNoOtherHas() throws IOException {
        Set<String> rows = found(Pattern.compile("(?m)(?<=^\\| `)\\w+(?:\\.\\w+)?(?=` \\|)"), page("MESSAGES.md"));

        assertThat(rows)
                .isEqualTo(Stream.of(Handshake.class, ClientRequest.class, ClientReply.class, PeerMessage.class)
                        .flatMap(DocumentsTest::messages)
                        .collect(Collectors.toCollection(TreeSet::new)));
    }

    private static Stream<String> messages(Class<?> type) {
        return type.isSealed()
                ? Arrays.stream(type.getPermittedSubclasses()).flatMap(DocumentsTest::messages)
                : Stream.of(
                        type.getCanonicalName().substring(type.getPackageName().length() + 1));
    }

    @Test
    void everyPlantedBugBreaksAnInvariantThatThePageNames() throws IOException, ClassNotFoundException {
        Object[] bugs = Class.forName("io.murmur.scenarios.PlantedBug").getEnumConstants();
        Set<String> planted = Arrays.stream(bugs)
                .map(Object::toString)
                .filter(bug -> !bug.equals("NONE"))
                .collect(Collectors.toCollection(TreeSet::new));

        assertThat(found(Pattern.compile("\\b[A-Z]+(?:_[A-Z]+)+\\b"), page("INVARIANTS.md")))
                .isEqualTo(planted);
    }

    @Test
    void everyInvariantThatTheCodeCitesIsOnThePage() throws IOException {
        Set<String> numbered = found(Pattern.compile("(?m)(?<=^\\| )\\d+(?= \\| \\*\\*)"), page("INVARIANTS.md"));
        Set<String> cited = new TreeSet<>();
        for (Path source : Sources.endingWith(".java")) {
            found(Pattern.compile("[Ii]nvariants? \\d[\\d, and]*"), Files.readString(source))
                    .forEach(citation -> cited.addAll(found(Pattern.compile("\\d+"), citation)));
        }

        assertThat(cited).isNotEmpty().isSubsetOf(numbered);
    }

    @ParameterizedTest
    @ValueSource(strings = {"INVARIANTS.md", "GLOSSARY.md", "../ARCHITECTURE.md"})
    void everyClassThatAPageNamesIsThere(String name) throws IOException {
        Set<String> classes = Sources.endingWith(".java").stream()
                .map(path -> path.getFileName().toString().replace(".java", ""))
                .collect(Collectors.toSet());

        assertThat(found(Pattern.compile("(?<=`)[A-Z][a-z]\\w+(?=[`.])"), page(name)))
                .isNotEmpty()
                .isSubsetOf(classes);
    }

    @Test
    void relativeLinksPointToExistingFiles() throws IOException {
        Pattern link = Pattern.compile("(?<=]\\()(?!https?:|mailto:)[^)#\\s]+");
        List<String> broken = new ArrayList<>();
        for (Path page : Sources.endingWith(".md")) {
            for (String target : found(link, Files.readString(page))) {
                if (!Files.exists(page.resolveSibling(target))) {
                    broken.add(Sources.ROOT.relativize(page) + " -> " + target);
                }
            }
        }

        assertThat(broken).isEmpty();
    }
}
