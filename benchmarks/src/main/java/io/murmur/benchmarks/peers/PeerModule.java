package io.murmur.benchmarks.peers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Locates the classes and libraries of a module in the optional Maven profile {@code peers}.
 *
 * @param folder the module's directory, relative to {@code benchmarks/peers}
 */
record PeerModule(String folder) {

    private static final String VERSION_SUFFIX = "-[0-9].*\\.jar";

    /** Returns an error message if the module has not been built. */
    Optional<String> setupProblem() {
        return Files.isDirectory(libraries())
                ? Optional.empty()
                : Optional.of("its libraries are missing; fetch them with \"mvn -Ppeers -DskipTests package\"");
    }

    String classPath() {
        return target().resolve("classes") + ":" + libraries() + "/*";
    }

    Path jar(String library) {
        try (Stream<Path> jars = Files.list(libraries())) {
            return jars.filter(jar -> jar.getFileName().toString().matches(library + VERSION_SUFFIX))
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("there is no " + library + " in " + libraries()
                            + "; build it with \"mvn -Ppeers package\""));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String version(String library) {
        String name = jar(library).getFileName().toString();
        return name.substring(library.length() + 1, name.length() - ".jar".length());
    }

    private Path libraries() {
        return target().resolve("lib");
    }

    private Path target() {
        return benchmarks().resolve("peers").resolve(folder).resolve("target");
    }

    /** Finds the {@code benchmarks} directory above the JAR or directory that contains this class. */
    static Path benchmarks() {
        try {
            Path location = Path.of(PeerModule.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            return Stream.iterate(location, Objects::nonNull, Path::getParent)
                    .filter(path -> path.endsWith("benchmarks"))
                    .findFirst()
                    .orElseThrow();
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }
}
