package io.murmur.cli;

import com.google.common.base.Suppliers;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.CachedFiles;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.RespClient;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A class data sharing (CDS) archive, which saves each node process of a test the CPU time to parse and verify its
 * classes. The first test that needs the archive creates it in the module's {@code target}. Thread-safe.
 */
final class ClassArchive {

    private static final String CLASS_PATH = System.getProperty("java.class.path");
    private static final Path FOLDER = Path.of("target", "class-archive").toAbsolutePath();
    private static final Supplier<List<String>> JVM_OPTIONS = Suppliers.memoize(ClassArchive::jvmOptions);

    private ClassArchive() {}

    /** Makes a Java command use the archive, unless it has another class path than this JVM. */
    static List<String> addTo(List<String> command) {
        return command.contains(CLASS_PATH) ? replaceClassPath(command, JVM_OPTIONS.get()) : command;
    }

    private static List<String> replaceClassPath(List<String> command, List<String> options) {
        List<String> words = new ArrayList<>(command);
        int index = words.indexOf("-cp");
        words.subList(index, index + 2).clear();
        words.addAll(index, options);
        return words;
    }

    private static List<String> jvmOptions() {
        List<File> entries =
                Stream.of(CLASS_PATH.split(File.pathSeparator)).map(File::new).toList();
        // The JVM archives only classes from JARs, which must come first on the class path.
        // Test JARs stay behind, or their logging configuration would hide the module's own.
        List<File> jars = entries.stream()
                .filter(entry -> entry.isFile() && !entry.getName().endsWith("-tests.jar"))
                .toList();
        String classPath = join(Stream.concat(jars.stream(), entries.stream()).distinct());
        try {
            Path archive = CachedFiles.createIfAbsent(
                    FOLDER.resolve(fingerprint(jars) + ".jsa"), workspace -> create(workspace, jars));
            // Warnings about the archive would go to standard output, which some tests parse.
            return List.of("-XX:SharedArchiveFile=" + archive, "-Xlog:all=off", "-cp", classPath);
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException("cannot create the class archive in " + FOLDER, e);
        }
    }

    private static String join(Stream<File> entries) {
        return entries.map(File::toString).collect(Collectors.joining(File.pathSeparator));
    }

    /** Identifies the JDK and the JARs, because some JVMs use an archive even if it is stale (JDK-8377932). */
    private static UUID fingerprint(List<File> jars) {
        List<String> versions = jars.stream()
                .map(jar -> jar + " " + jar.length() + " " + jar.lastModified())
                .toList();
        return UUID.nameUUIDFromBytes((Processes.JAVA + Runtime.version() + versions).getBytes(StandardCharsets.UTF_8));
    }

    /** Deletes older archives, and creates a new one. */
    private static Path create(Path workspace, List<File> jars) throws IOException, InterruptedException {
        try (var staleArchives = Files.newDirectoryStream(FOLDER, "*.jsa")) {
            for (Path stale : staleArchives) {
                Files.delete(stale);
            }
        }
        Path archive = workspace.resolve("archive");
        List<String> command = new ArrayList<>(List.of(Processes.JAVA));
        // A node uses all parts of the archive only if it has the same options, and nodes inherit these.
        LocalCluster.currentJvmFlags().forEach(command::add);
        command.addAll(List.of("-Xshare:dump", "-XX:SharedArchiveFile=" + archive, "-cp", join(jars.stream())));
        command.add("-XX:SharedClassListFile=" + listClasses(workspace));
        Processes.run(new ProcessBuilder(command));
        return archive;
    }

    /** Returns a file that lists the classes that a node needs to start and to serve a few requests. */
    private static Path listClasses(Path workspace) throws IOException, InterruptedException {
        Path list = workspace.resolve("classes");
        // Without -cp, addTo leaves this node's command unchanged.
        List<String> options = List.of("-XX:DumpLoadedClassList=" + list, "--class-path=" + CLASS_PATH);
        try (NodeProcesses cluster = NodeProcesses.builder(workspace.resolve("cluster"), 1)
                .settings("resp.hold-sockets=false")
                .command((node, command) -> replaceClassPath(command, options))
                .start()) {
            try (RespClient redis = new RespClient(cluster.respPort(0))) {
                redis.run("SET a 1");
                redis.run("GET a");
                redis.execute("EVAL", "return redis.call('HSET', 'b', 'field', redis.call('INCR', 'a'))", "0");
            }
            cluster.getText(0, "/cluster");
            cluster.getText(0, "/metrics");
        }
        return list;
    }
}
