package io.murmur.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How production files are written, so that a stranger finds what he looks for: one name for one class, nouns first, none too long. */
class SourceTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final int MAX_LINES = 500;

    /** The last comment before the file's own type. */
    private static final Pattern COMMENT = Pattern.compile(
            "/\\*\\*((?:(?!\\*/).)*)\\*/\\s*(?:@(?:(?!/\\*\\*).)*?)?(?:(?:public|final|abstract|sealed|non-sealed|strictfp)\\s+)*"
                    + "(?:class|interface|record|enum|@interface)\\s+(\\w+)",
            Pattern.DOTALL);

    /** Questions, pronouns and prepositions; and verbs, which have an object: "Keeps the", "Reads what". */
    private static final Pattern NO_NOUN = Pattern.compile(
            "(?:(?:What|Which|Who|Whom|Whose|How|When|Where|Why|Whether|Whoever|It|Is|Are|Has|Have|Does|That|This|These|Those|To|In"
                    + "|On|At|By|Of|For|From|With|As|So|If|Since|Until|And|Or|Not|Be)\\b"
                    + "|[A-Z][a-z]*[a-rt-z]s (?:a|an|the|this|these|its|their|all|each|every|one|no|what|how|when|where|whether|it|them)\\b).*");

    private static List<Path> files = List.of();

    @BeforeAll
    static void findSources() throws IOException {
        try (Stream<Path> modules = Files.list(ROOT)) {
            files = modules.filter(module -> !module.endsWith("benchmarks"))
                    .map(module -> module.resolve("src/main/java"))
                    .filter(Files::isDirectory)
                    .flatMap(SourceTest::javaFiles)
                    .toList();
        }
        assertThat(files).hasSizeGreaterThan(500);
    }

    private static Stream<Path> javaFiles(Path folder) {
        try (Stream<Path> all = Files.walk(folder)) {
            return all
                    .filter(file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"))
                    .toList()
                    .stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void noTwoClassesShareAName() {
        Map<Path, List<Path>> byName = files.stream().collect(Collectors.groupingBy(Path::getFileName));

        assertThat(byName.values()).filteredOn(same -> same.size() > 1).isEmpty();
    }

    @Test
    void noClassIsTooLongToBeReadAtOnce() {
        assertThat(files)
                .filteredOn(file -> text(file).lines().count() > MAX_LINES)
                .isEmpty();
    }

    @Test
    void everyClassCommentBeginsWithANoun() {
        assertThat(files)
                .filteredOn(file -> comment(text(file)).isEmpty()
                        || NO_NOUN.matcher(comment(text(file))).matches())
                .isEmpty();
    }

    /** The comment of a file's own type, without marks; empty when there is none. */
    private static String comment(String source) {
        Matcher matcher = COMMENT.matcher(source);
        return matcher.find()
                ? matcher.group(1).replaceAll("\\s*\\n\\s*\\* ?", " ").strip()
                : "";
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "Settings of the hint store. | true",
                "Bytes that wait. | true",
                "Hybrid logical clock. | true",
                "What a shard's hints go by. | false",
                "Keeps the merge of each key. | false",
                "How the dead are forgotten. | false",
            })
    void aNounIsToldFromAQuestionAndAVerb(String comment, boolean isNoun) {
        assertThat(comment("/** " + comment + " */\npublic final class A {}")).isEqualTo(comment);
        assertThat(NO_NOUN.matcher(comment).matches()).isNotEqualTo(isNoun);
    }
}
