package io.murmur.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks the production sources, so that a search for a class name finds one file. */
class SourceTest {

    private static final List<String> EXEMPT_FOLDERS = List.of("benchmarks", "examples");

    @Test
    void noTwoClassesShareAName() throws IOException {
        Map<Path, List<Path>> byName = Sources.endingWith(".java").stream()
                .map(Sources.ROOT::relativize)
                .filter(file -> file.toString().contains("/src/main/")
                        && !file.toString().endsWith("-info.java"))
                .filter(file -> !EXEMPT_FOLDERS.contains(file.getName(0).toString()))
                .collect(Collectors.groupingBy(Path::getFileName));

        assertThat(byName).hasSizeGreaterThan(500);
        assertThat(byName.values()).filteredOn(same -> same.size() > 1).isEmpty();
    }
}
