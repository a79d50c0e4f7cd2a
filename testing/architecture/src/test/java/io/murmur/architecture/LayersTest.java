package io.murmur.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that production code in a top-level folder uses only its own folder and those of lower layers. */
class LayersTest {

    /** The top-level folders, from the lowest layer to the highest. */
    private static final List<Set<String>> LAYERS = List.of(
            Set.of("core"),
            Set.of("quorum", "gossip", "hinted-handoff", "anti-entropy"),
            Set.of("engine"),
            Set.of("redis", "client-java"),
            Set.of("node", "migration"),
            Set.of("cli", "integrations"),
            Set.of("examples", "benchmarks", "testing"));

    private static final String SOURCES = "/src/main/java/";
    private static final Map<String, String> FOLDER_OF_PACKAGE = new HashMap<>();

    @BeforeAll
    static void findFolderOfEachPackage() throws IOException {
        for (Path file : Sources.endingWith(".java")) {
            Path directory = Sources.ROOT.relativize(file.getParent());
            String[] parts = directory.toString().split(SOURCES);
            if (parts.length == 2) {
                String folder = directory.getName(0).toString();
                assertThat(FOLDER_OF_PACKAGE.put(parts[1].replace('/', '.'), folder))
                        .as("the folder of %s", file)
                        .isIn(null, folder);
            }
        }
    }

    private static DescribedPredicate<JavaClass> inAnyOf(Set<String> folders) {
        return DescribedPredicate.describe(
                "are in " + folders,
                type -> folders.contains(FOLDER_OF_PACKAGE.getOrDefault(type.getPackageName(), "")));
    }

    private static ArchRule usesOnlyLayersBelow(String folder, int layer) {
        Set<String> forbidden = LAYERS.stream()
                .skip(layer)
                .flatMap(Set::stream)
                .filter(other -> !other.equals(folder))
                .collect(Collectors.toSet());
        return noClasses().that(inAnyOf(Set.of(folder))).should().dependOnClassesThat(inAnyOf(forbidden));
    }

    @Test
    void everyFolderHasALayer() {
        assertThat(LAYERS.stream().flatMap(Set::stream)).hasSameElementsAs(FOLDER_OF_PACKAGE.values());
    }

    @Test
    void foldersUseOnlyLowerLayers() {
        for (int layer = 0; layer < LAYERS.size() - 1; layer++) {
            for (String folder : LAYERS.get(layer)) {
                usesOnlyLayersBelow(folder, layer).check(ArchitectureTest.MURMUR);
            }
        }
    }

    @Test
    void detectsDependencyOnAHigherLayer() {
        assertThat(usesOnlyLayersBelow("engine", 1)
                        .evaluate(ArchitectureTest.MURMUR)
                        .hasViolation())
                .isTrue();
    }
}
