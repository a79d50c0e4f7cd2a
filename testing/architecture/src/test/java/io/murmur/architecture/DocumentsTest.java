package io.murmur.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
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

    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    private static String page(String name) throws IOException {
        return Files.readString(ROOT.resolve("docs").resolve(name));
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
        for (Path source : sources()) {
            found(Pattern.compile("[Ii]nvariants? \\d[\\d, and]*"), Files.readString(source))
                    .forEach(citation -> cited.addAll(found(Pattern.compile("\\d+"), citation)));
        }

        assertThat(cited).isNotEmpty().isSubsetOf(numbered);
    }

    @ParameterizedTest
    @ValueSource(strings = {"INVARIANTS.md", "GLOSSARY.md", "../ARCHITECTURE.md"})
    void everyClassThatAPageNamesIsThere(String name) throws IOException {
        Set<String> classes = sources().stream()
                .map(path -> path.getFileName().toString().replace(".java", ""))
                .collect(Collectors.toSet());

        assertThat(found(Pattern.compile("(?<=`)[A-Z][a-z]\\w+(?=[`.])"), page(name)))
                .isNotEmpty()
                .isSubsetOf(classes);
    }

    private static List<Path> sources() throws IOException {
        List<Path> sources = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                String name = folder.getFileName().toString();
                return name.equals("target") || name.startsWith(".")
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (file.toString().endsWith(".java")) {
                    sources.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return sources;
    }
}
