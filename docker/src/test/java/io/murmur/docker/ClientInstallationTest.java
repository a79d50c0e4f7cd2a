package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the command of {@code CONTRIBUTING.md} that installs only the client, in a copy of the sources. */
@Tag("package")
class ClientInstallationTest {

    @Test
    void installsAWorkingClientWithoutServerModules(@TempDir Path sources, @TempDir Path folder) throws IOException {
        Matcher command = Pattern.compile("Install only the Java client.*`(\\./mvnw .*)`")
                .matcher(Files.readString(ConsumerProject.ROOT.resolve("CONTRIBUTING.md")));
        assertThat(command.find()).isTrue();
        ConsumerProject project = new ConsumerProject(folder);

        String script = """
                git ls-files -z | tar -c --null -T - | tar -x -C '%1$s'
                cd '%1$s'
                %2$s -Dmaven.repo.local='%3$s'
                """.formatted(sources, command.group(1), project.localRepository());
        Shell.run(ConsumerProject.ROOT, Duration.ofMinutes(10), List.of("bash", "-ec", script))
                .orFail();

        assertThat(project.localRepository().resolve("io/murmur").toFile().list())
                .containsExactlyInAnyOrder(
                        "murmur",
                        "murmur-client-java",
                        "murmur-codegen",
                        "murmur-fixtures",
                        "murmur-model",
                        "murmur-protocol",
                        "murmur-transport");
        project.checkClient("");
    }
}
