package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that the launcher always runs the current build, never stale classes from a JVM training archive. Uses a
 * fake installation with two small JARs that print their build name.
 */
@Tag("slow")
final class LauncherTest {

    private static final String JAR = "murmur-cli.jar";
    private static final String LIBRARY = "lib/library-1.jar";
    private static final String PRINT_FLAGS = "-XX:-DisplayVMOutputToStderr -XX:+PrintCommandLineFlags ";
    private static final String TRAINING = "training the JVM";
    private static final String HINT = "run 'murmur train'";
    private static final FileTime BUILT = FileTime.from(Instant.parse("2026-01-01T00:00:00Z"));

    private static final String TRAINING_RUN = """
            package io.murmur.cli;
            public final class TrainingRun {
                public static void main(String[] arguments) {
                    System.out.println("[1/1] settings: " + System.getenv("MURMUR_JAVA_OPTIONS"));
                    Main.main(arguments);
                }
            }
            """;

    private static final String HEAP_OPTION = """
            package io.murmur.cli;
            public final class HeapOption {
                public static void main(String[] arguments) { System.out.println("-Xmx128m"); }
            }
            """;

    private static Path home;
    private static Path target;

    @BeforeAll
    static void buildAndTrain(@TempDir Path folder) throws IOException, InterruptedException {
        home = folder;
        target = home.resolve("installation");
        Files.createDirectories(target.resolve("lib"));
        Files.copy(Path.of("bin", "murmur"), target.resolve("murmur"));
        buildLibrary(LIBRARY, "one");
        buildMain("one");
        train();
        assertEquals("main one, library one", murmur(""));
        assertEquals(1, archives().size(), "the training run created no archive");
        copy(target, home.resolve("trained"));
    }

    /** Keeps the paths and modification times of the JARs, on which the archive depends. */
    @BeforeEach
    void restoreTrainedBuild() throws IOException {
        MoreFiles.deleteRecursively(target, RecursiveDeleteOption.ALLOW_INSECURE);
        copy(home.resolve("trained"), target);
        Files.writeString(home.resolve("errors"), "");
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    @Test
    void runsNewBuildWithUnchangedTimestamp() throws IOException, InterruptedException {
        List<Path> previous = archives();

        buildMain("two");
        assertEquals("main two, library one", murmur(""));
        buildLibrary(LIBRARY, "two");
        assertEquals("main two, library two", murmur(""));
        train();
        assertEquals("main two, library two", murmur(""));

        assertEquals(1, archives().size(), "old archives were not deleted");
        assertEquals(List.of(), archives().stream().filter(previous::contains).toList());
    }

    @Test
    void userBootClassPathTakesPrecedence() throws IOException, InterruptedException {
        buildLibrary("patch.jar", "of the user");

        assertEquals("main one, library of the user", murmur("-Xbootclasspath/a:" + target.resolve("patch.jar")));
    }

    @Test
    void jvmMessagesGoToStandardError() throws IOException, InterruptedException {
        String noisy = "-XX:+PrintCommandLineFlags -Xlog:jni+gc+aot:file=" + home.resolve("log");

        assertEquals("main one, library one", murmur(noisy));
        assertEquals(1, countMessages("-XX:+PrintCommandLineFlags"));
        assertEquals(1, countMessages("No tag set matches"));
    }

    @Test
    void ignoresLibraryLeftByEarlierBuild() throws IOException, InterruptedException {
        buildLibrary("lib/library-0.jar", "nil");

        assertEquals("main one, library one", murmur(""));
    }

    @Test
    void nodeUsesArchiveButNeverCreatesIt() throws IOException, InterruptedException {
        String print = PRINT_FLAGS;
        String archive = archives().getFirst().getFileName().toString();
        assertThat(murmur(print)).contains(archive);
        assertEquals(0, countMessages(HINT));

        buildMain("two");

        assertThat(murmur(print)).endsWith("main two, library one").doesNotContain(archive);
        assertEquals(0, countMessages(TRAINING));
        assertEquals(1, countMessages(HINT));
    }

    @Test
    void omitsHintWhenArchivesAreTurnedOff() throws IOException, InterruptedException {
        assertEquals("main one, library one", murmur("-Xshare:off"));
        buildMain("two");

        assertEquals("main two, library one", murmur("-Xshare:off"));
        assertEquals(0, countMessages(HINT));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void concurrentCommandsCreateAotArchiveOnce() throws IOException, InterruptedException {
        buildMain("two");

        for (Process training : List.of(start("train", ""), start("train", ""), start("train", ""))) {
            assertEquals("", output(training));
        }
        assertEquals("main two, library one", murmur(""));
        assertEquals(1, countMessages(TRAINING));
        assertEquals(1, countMessages("[1/1] settings: null"), "progress is missing, or MURMUR_* was inherited");
    }

    @Test
    void sizesTheHeapUnlessTheUserDoes() throws IOException, InterruptedException {
        String print = PRINT_FLAGS;
        String heap = "-XX:MaxHeapSize=" + (128 << 20) + " ";

        assertThat(murmur(print)).contains(heap);
        assertThat(output(start("dev", print))).contains(heap);
        assertThat(murmur(print + "-Xms64m")).contains(heap);
        assertThat(murmur(print + "-Xms1g")).contains("-XX:MaxHeapSize=" + (1 << 30) + " ");
        assertThat(murmur(print + "-XX:MaxRAMPercentage=50")).doesNotContain(heap);
    }

    @Test
    void userHeapOptionsTakePrecedence() throws IOException, InterruptedException {
        String print = PRINT_FLAGS;
        String sizedByNode = "-XX:G1ExpandByPercentOfAvailable=0";

        assertEquals(
                Runtime.version().feature() <= 25, murmur(print + "-Xmx64m").contains(sizedByNode));
        for (String option : List.of("-Xms64m", "-XX:MaxHeapFreeRatio=70", "-XX:+UseSerialGC")) {
            assertThat(murmur(print + option)).doesNotContain(sizedByNode);
        }
    }

    @Test
    void selectsACollectorUnlessTheUserDoes() throws IOException, InterruptedException {
        String print = PRINT_FLAGS;

        assertThat(output(start("demo", "_JAVA_OPTIONS", print + "-XX:+UseG1GC")))
                .contains("-XX:+UseG1GC");
        assertThat(output(start("demo", print + "-XX:+UseTLAB -XX:MaxGCPauseMillis=50")))
                .contains("-XX:+UseSerialGC");
    }

    // ---- Fake build

    private static void buildMain(String build) throws IOException {
        String source = """
                package io.murmur.cli;
                public final class Main {
                    public static void main(String[] arguments) {
                        System.out.println("main %s, library " + library.Library.build());
                    }
                }
                """.formatted(build);
        jar(
                JAR,
                List.of("io/murmur/cli/Main", "io/murmur/cli/TrainingRun", "io/murmur/cli/HeapOption"),
                List.of(source, TRAINING_RUN, HEAP_OPTION));
    }

    private static void buildLibrary(String name, String build) throws IOException {
        String source = """
                package library;
                public final class Library {
                    public static String build() {
                        return "%s";
                    }
                }
                """.formatted(build);
        jar(name, List.of("library/Library"), List.of(source));
    }

    /** Writes an uncompressed JAR, so that builds whose names have equal length also have equal size. */
    private static void jar(String name, List<String> classes, List<String> sources) throws IOException {
        Path compiled = Files.createDirectories(home.resolve("classes"));
        List<String> arguments = new ArrayList<>(List.of(
                "-d", compiled.toString(), "-cp", target.resolve(LIBRARY).toString()));
        for (int i = 0; i < classes.size(); i++) {
            Path source = home.resolve("sources").resolve(classes.get(i) + ".java");
            Files.createDirectories(source.getParent());
            Files.writeString(source, sources.get(i));
            arguments.add(source.toString());
        }
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(new String[0])));
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.CLASS_PATH, LIBRARY);
        Path jar = target.resolve(name);
        try (OutputStream file = Files.newOutputStream(jar);
                JarOutputStream entries = new JarOutputStream(file, manifest)) {
            entries.setLevel(0);
            for (String each : classes) {
                entries.putNextEntry(new JarEntry(each + ".class"));
                entries.write(Files.readAllBytes(compiled.resolve(each + ".class")));
            }
        }
        Files.setLastModifiedTime(jar, BUILT);
    }

    private static List<Path> archives() throws IOException {
        try (Stream<Path> files = Files.list(target)) {
            return files.filter(file ->
                            file.toString().endsWith(".aot") || file.toString().endsWith(".jsa"))
                    .toList();
        }
    }

    // ---- Launcher

    /** Runs {@code murmur node} with the current JDK and the given JVM options, and returns its output. */
    private static String murmur(String javaOptions) throws IOException, InterruptedException {
        return output(start("node", javaOptions));
    }

    private static void train() throws IOException, InterruptedException {
        output(start("train", ""));
    }

    private static long countMessages(String text) throws IOException {
        return Files.readAllLines(home.resolve("errors")).stream()
                .filter(line -> line.contains(text))
                .count();
    }

    private static Process start(String command, String javaOptions) throws IOException {
        return start(command, "MURMUR_JAVA_OPTIONS", javaOptions);
    }

    private static Process start(String command, String variable, String javaOptions) throws IOException {
        ProcessBuilder launcher = new ProcessBuilder(
                        "bash", target.resolve("murmur").toString(), command)
                .redirectError(
                        ProcessBuilder.Redirect.appendTo(home.resolve("errors").toFile()));
        launcher.environment().put("JAVA_HOME", System.getProperty("java.home"));
        launcher.environment().put(variable, javaOptions);
        return launcher.start();
    }

    private static String output(Process process) throws IOException, InterruptedException {
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertEquals(0, process.waitFor(), () -> "the launcher failed with output: " + output);
        return output;
    }
}
