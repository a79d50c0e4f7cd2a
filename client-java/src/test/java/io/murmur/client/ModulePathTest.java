package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import java.io.File;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client as a named module. All other tests use the class path. */
@Tag("slow")
@Timeout(120)
class ModulePathTest {

    private static final String DESCRIPTOR = """
            open module app {
                requires io.murmur.client;
                requires tools.jackson.databind;
            }
            """;

    private static final String MAIN = """
            package app;

            import io.murmur.client.*;
            import java.time.Duration;
            import java.util.Set;

            public class Main {
                record Bird(String name) {}

                public static void main(String[] args) {
                    try (var client = MurmurClient.builder().seed(args[0]).build()) {
                        client.cache("birds", Codec.string(), Codec.json(Bird.class))
                                .near(1000, Duration.ofSeconds(1))
                                .put("k", new Bird("starling"));
                        Codec<Object> keys = Codec.javaSerialization(Main.class.getClassLoader()).canonical();
                        keys.decode(keys.encode(Set.of("a")));
                    }
                }
            }
            """;

    @Test
    void exportsOnlyTheApi() {
        ModuleDescriptor client = ModuleFinder.of(Path.of("target/classes"))
                .find("io.murmur.client")
                .orElseThrow()
                .descriptor();

        assertThat(client.exports())
                .extracting(ModuleDescriptor.Exports::source)
                .containsExactlyInAnyOrder("io.murmur.client", "io.murmur.client.telemetry");
    }

    @Test
    void modularApplicationRunsWithoutUnusedOptionalLibraries(@TempDir Path folder) throws Exception {
        String libraries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.matches(
                        ".*(test-classes|micrometer|opentelemetry|archunit|junit|jackson-(core|databind)-2).*"))
                .collect(Collectors.joining(File.pathSeparator));
        String classes = folder.resolve("classes").toString();
        String descriptor = Files.writeString(folder.resolve("module-info.java"), DESCRIPTOR)
                .toString();
        String main = Files.writeString(folder.resolve("Main.java"), MAIN).toString();
        int status = ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-p", libraries, "-d", classes, descriptor, main);
        assertThat(status).as("the compiler's exit status").isZero();

        try (FakeCluster cluster = FakeCluster.of(1)) {
            Path output = folder.resolve("output.txt");
            Process app = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "--module-path=" + classes + File.pathSeparator + libraries,
                            "--module=app/app.Main",
                            cluster.node(1).address())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertThat(app.waitFor()).as("%s", Files.readString(output)).isZero();
            } finally {
                app.destroyForcibly();
            }
            assertThat(cluster.node(1).text(Key.of("birds", "k"))).isEqualTo("{\"name\":\"starling\"}");
        }
    }
}
