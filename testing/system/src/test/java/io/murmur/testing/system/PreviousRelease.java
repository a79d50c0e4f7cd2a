package io.murmur.testing.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.cli.Main;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The newest release in CHANGELOG.md whose version differs from the project's. */
record PreviousRelease(String version, String commit) {

    private static final Path ROOT = Path.of("..", "..");
    private static final Path CACHE = Path.of(System.getProperty("user.home"), ".cache", "murmur", "releases");
    private static final Pattern RELEASE = Pattern.compile("(?ms)\\A(\\S+).*?^Commit: `([0-9a-f]{40})`");

    /** Returns the release, or an empty result if none has been published. */
    static Optional<PreviousRelease> find() throws IOException {
        String current = Main.commandLine()
                .getCommandSpec()
                .version()[0]
                .replace("murmur ", "")
                .replace("-SNAPSHOT", "");
        return Pattern.compile("(?m)^## ")
                .splitAsStream(Files.readString(ROOT.resolve("CHANGELOG.md")))
                .flatMap(section -> RELEASE.matcher(section).results())
                .map(match -> new PreviousRelease(match.group(1), match.group(2)))
                .filter(release -> !release.version().equals(current))
                .findFirst();
    }

    /** Returns the class path of this release's node and Java client. Builds them unless they are cached. */
    String classPath() throws IOException, InterruptedException {
        Path jars = CACHE.resolve(commit);
        if (!Files.isDirectory(jars)) {
            Path sources = Files.createTempDirectory(Files.createDirectories(CACHE), "build-");
            try {
                Files.move(build(sources), jars, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                try (Stream<Path> files = Files.walk(sources)) {
                    for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                        Files.delete(file);
                    }
                }
            }
        }
        return jars + File.separator + "*";
    }

    /** Builds the node without installing it, and returns a directory with all its JARs. */
    private Path build(Path sources) throws IOException, InterruptedException {
        String archive = sources.resolve("sources.tar").toString();
        run(ROOT, "git", "archive", "--output", archive, commit);
        run(sources, "tar", "-xf", archive);
        run(sources, "mvn", "-B", "-q", "-Dmaven.test.skip", "-Denforcer.skip", "-pl", "cli", "-am", "package");
        Path target = sources.resolve("cli/target");
        try (var jars = Files.newDirectoryStream(target, "murmur-cli*.jar")) {
            for (Path jar : jars) {
                Files.copy(jar, target.resolve("lib").resolve(jar.getFileName()));
            }
        }
        return target.resolve("lib");
    }

    private void run(Path directory, String... command) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException("cannot build release " + version + ", which needs a clone with the full history; '"
                    + String.join(" ", command) + "' failed:\n" + output);
        }
    }
}
