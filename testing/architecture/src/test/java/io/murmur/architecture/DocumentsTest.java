package io.murmur.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.peer.PeerMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that the classes, messages and invariants named in the documentation match the code. */
class DocumentsTest {

    private static String page(String name) throws IOException {
        return Files.readString(Sources.ROOT.resolve("docs").resolve(name));
    }

    private static Set<String> findAll(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(MatchResult::group).collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void messageTableMatchesMessageTypes() throws IOException {
        Set<String> rows =
                findAll(Pattern.compile("(?m)(?<=^\\| `)\\w+(?:\\.\\w+)?(?=` \\|)"), page("internals/messages.md"));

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
    void everyCitedInvariantIsDocumented() throws IOException {
        Set<String> numbered =
                findAll(Pattern.compile("(?m)(?<=^\\| )\\d+(?= \\| \\*\\*)"), page("internals/invariants.md"));
        Set<String> cited = new TreeSet<>();
        for (Path source : Sources.endingWith(".java")) {
            findAll(Pattern.compile("[Ii]nvariants? \\d[\\d, and]*"), Files.readString(source))
                    .forEach(citation -> cited.addAll(findAll(Pattern.compile("\\d+"), citation)));
        }

        assertThat(cited).isNotEmpty().isSubsetOf(numbered);
    }

    @ParameterizedTest
    @ValueSource(strings = {"internals/invariants.md", "reference/glossary.md", "../ARCHITECTURE.md"})
    void everyDocumentedClassExists(String name) throws IOException {
        Set<String> classes = Sources.endingWith(".java").stream()
                .map(path -> path.getFileName().toString().replace(".java", ""))
                .collect(Collectors.toSet());

        assertThat(findAll(Pattern.compile("(?<=`)[A-Z][a-z]\\w+(?=[`.])"), page(name)))
                .isNotEmpty()
                .isSubsetOf(classes);
    }

    /** Maven passes silently if the module has no such test. */
    @Test
    void documentedTestCommandsNameTheModuleOfTheirTest() throws IOException {
        Pattern command = Pattern.compile("mvn (?=[^`\\n]*-pl (\\S+))[^`\\n]*-Dtest='?(\\w+)");
        List<Path> sources = Sources.endingWith("Test.java");
        List<MatchResult> commands = new ArrayList<>();
        for (Path page : Sources.endingWith(".md")) {
            command.matcher(Files.readString(page)).results().forEach(commands::add);
        }

        assertThat(commands)
                .isNotEmpty()
                .allSatisfy(found -> assertThat(sources)
                        .filteredOn(source -> source.endsWith(found.group(2) + ".java"))
                        .as(found.group())
                        .anyMatch(source -> source.startsWith(Sources.ROOT.resolve(found.group(1)))));
    }

    @Test
    void relativeLinksPointToExistingFilesAndHeadings() throws IOException {
        Pattern link = Pattern.compile("(?<=]\\()(?!https?:|mailto:)[^)\\s]+");
        List<String> broken = new ArrayList<>();
        for (Path page : Sources.endingWith(".md")) {
            for (String target : findAll(link, Files.readString(page))) {
                String[] parts = target.split("#", 2);
                Path file = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
                if (!Files.exists(file) || (parts.length > 1 && !anchors(file).contains(parts[1]))) {
                    broken.add(Sources.ROOT.relativize(page) + " -> " + target);
                }
            }
        }

        assertThat(broken).isEmpty();
    }

    /** Returns the anchors that GitHub derives from the headings of a page. */
    private static List<String> anchors(Path page) throws IOException {
        return Files.readAllLines(page).stream()
                .filter(line -> line.startsWith("#"))
                .map(line -> line.toLowerCase(Locale.ROOT).replaceAll("^#+ |[^\\w -]", ""))
                .map(heading -> heading.replace(' ', '-'))
                .toList();
    }
}
