package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Deploys an application three times in one JVM, and verifies that its class loaders become unreachable. */
@Tag("slow")
@Timeout(120)
class RedeploymentTest {

    @ParameterizedTest
    @CsvSource({"bundled, jackson-databind-2", "shared, jackson-databind-2", "shared, jackson-databind-3"})
    void closedClientRetainsNoClassLoader(String client, String omittedLibrary, @TempDir Path folder) throws Exception {
        String libraries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.contains(omittedLibrary))
                .collect(Collectors.joining(File.pathSeparator));
        try (FakeCluster cluster = FakeCluster.of(1)) {
            Path output = folder.resolve("output.txt");
            Process container = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            // Soft references do not count, because they cannot exhaust the memory.
                            "-XX:SoftRefLRUPolicyMSPerMB=0",
                            // Netty adds a listener to the JVM's flight recorder, and never removes it.
                            "-Dio.netty.jfr.enabled=" + client.equals("shared"),
                            "--class-path=" + libraries,
                            Container.class.getName(),
                            client,
                            cluster.node(1).address())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                int status = container.waitFor();
                assertThat(status).as(Files.readString(output)).isZero();
            } finally {
                container.destroyForcibly();
            }
        }
    }

    /** Runs each deployment on its main thread, which outlives them. */
    static final class Container {

        private static final String APPLICATION = "io.murmur.client.DeployedApplication";

        private Container() {}

        static void main(String[] arguments) throws Exception {
            List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                loaders.add(deploy(arguments[0].equals("shared"), arguments[1]));
            }
            long endNanos = System.nanoTime() + FakeCluster.TIMEOUT.toNanos();
            while (!loaders.stream().allMatch(loader -> loader.refersTo(null))) {
                assertThat(System.nanoTime() - endNanos)
                        .as("a class loader is still reachable")
                        .isNegative();
                // Java serialization drops the stale entries of its caches only after a miss. The third collection
                // at the latest clears the soft reference to the class that is used here.
                for (int i = 0; i < 3; i++) {
                    System.gc();
                }
                Codec.javaSerialization(UUID.class).encode(UUID.randomUUID());
            }
        }

        @SuppressWarnings("unchecked")
        private static WeakReference<ClassLoader> deploy(boolean isClientShared, String seed) throws Exception {
            List<URL> classPath = new ArrayList<>();
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                classPath.add(Path.of(entry).toUri().toURL());
            }
            ClassLoader parent = isClientShared ? new Libraries() : ClassLoader.getPlatformClassLoader();
            try (URLClassLoader loader = new URLClassLoader(classPath.toArray(URL[]::new), parent)) {
                Thread.currentThread().setContextClassLoader(loader);
                ((Consumer<String>)
                                loader.loadClass(APPLICATION).getConstructor().newInstance())
                        .accept(seed);
                return new WeakReference<>(loader);
            } finally {
                Thread.currentThread().setContextClassLoader(ClassLoader.getSystemClassLoader());
            }
        }

        /** Offers all classes except the application's. */
        private static final class Libraries extends ClassLoader {

            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.startsWith(APPLICATION)) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        }
    }
}
