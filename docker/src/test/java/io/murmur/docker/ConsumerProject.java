package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A user's Maven project that depends on the Java client. Its local repository starts without Murmur's modules. */
final class ConsumerProject {

    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private final Path folder;

    /** Creates the project's local repository in an empty folder. Links to the user's other libraries save downloads. */
    ConsumerProject(Path folder) {
        this.folder = folder;
        run("""
                mkdir -p repository/io
                find "$1" -mindepth 1 -maxdepth 1 ! -name io -exec ln -s -t repository {} +
                find "$1/io" -mindepth 1 -maxdepth 1 ! -name murmur -exec ln -s -t repository/io {} +
                """, System.getProperty("localRepository"));
    }

    /** Returns the version of Murmur's sources. */
    static String version() {
        return Shell.run(List.of("sed", "-n", "s/^-Drevision=//p", ROOT + "/.mvn/maven.config"))
                .strip();
    }

    Path localRepository() {
        return folder.resolve("repository");
    }

    /**
     * Resolves the client, and verifies that a program can write and read a key with it.
     *
     * @param repositories the content of the POM's {@code repositories} element
     */
    void checkClient(String repositories) throws IOException {
        Files.writeString(folder.resolve("pom.xml"), """
                <project>
                  <modelVersion>4.0.0</modelVersion>
                  <groupId>example</groupId><artifactId>example</artifactId><version>1</version>
                  <repositories>%s</repositories>
                  <dependencies><dependency>
                    <groupId>io.murmur</groupId><artifactId>murmur-client-java</artifactId><version>%s</version>
                  </dependency></dependencies>
                </project>
                """.formatted(repositories, version()));
        Files.writeString(folder.resolve("Main.java"), """
                import io.murmur.client.*;

                public class Main {
                    public static void main(String[] arguments) {
                        try (MurmurClient client = MurmurClient.builder().seed(arguments[0]).build()) {
                            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
                            cache.put("greeting", "hello");
                            System.out.println(cache.get("greeting"));
                        }
                    }
                }
                """);
        try (EmbeddedMurmur node = EmbeddedMurmur.start()) {
            assertThat(run("""
                    "$MURMUR" mvn -B -ntp -q -Dmaven.repo.local="$PWD/repository" -Dmdep.outputFile=classpath \\
                      org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath
                    "$("$MURMUR" jdk)/bin/java" -cp "$(<classpath)" Main.java "$1"
                    """, node.address())).contains("Optional[hello]");
        }
    }

    private String run(String script, String argument) {
        return Shell.run(
                        folder,
                        Duration.ofMinutes(5),
                        List.of("env", "MURMUR=" + ROOT.resolve("murmur"), "bash", "-ec", script, "bash", argument))
                .orFail();
    }
}
