package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.node.config.AuditSettings;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.security.audit.AuditOutput;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

class AuditFilesTest {

    @TempDir
    private Path folder = Path.of(".");

    @Test
    void floodStaysWithinLimitAndKeepsAdministration() throws IOException {
        Path directory = folder.resolve("100% (audit)");
        String line = "x".repeat(99);
        for (String admin : new String[] {"first", "after restart"}) {
            try (AuditFiles files = new AuditFiles(directory, 20_000)) {
                files.write(true, admin);
                for (int i = 0; i < 500; i++) {
                    files.write(false, line);
                }
            }
        }

        assertThat(Files.readAllLines(directory.resolve("admin.log"))).containsExactly("first", "after restart");
        File[] files = directory.toFile().listFiles((parent, name) -> name.startsWith("access.log"));
        assertThat(files).hasSize(10);
        // Each file may exceed its share by one line.
        assertThat(Arrays.stream(files).mapToLong(File::length).sum()).isBetween(9_000L, 11_000L);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void reportsFullDiskWithoutThrowing() throws IOException {
        Files.createSymbolicLink(folder.resolve("access.log"), Path.of("/dev/full"));
        try (LogLines log = new LogLines(AuditFiles.class.getName());
                AuditFiles files = new AuditFiles(folder, 20_000)) {
            assertThat(log.lines()).isEmpty();

            files.write(false, "lost");

            assertThat(log.has("ERROR", "check its disk", "access.log")).isTrue();
        }
    }

    @Test
    void settingSelectsDestination() throws IOException {
        try (TestCluster cluster = new TestCluster(folder, List.of("a"), Map.of())) {
            NodeConfiguration on = cluster.configuration("a", "audit.log", "on", "audit.max-bytes", "1MiB");

            assertThat(on.audit()).isEqualTo(new AuditSettings(on.data().resolve("audit"), 1 << 20));
            assertThat(cluster.configuration("a", "audit.log", "/logs").audit())
                    .isEqualTo(new AuditSettings(Path.of("/logs"), 200 << 20));
            assertThat(cluster.configuration("a", "audit.log", "stdout").audit())
                    .isEqualTo(new AuditSettings(null, 200 << 20));
            assertThat(cluster.configuration("a", "audit.log", "off").audit()).isNull();
            assertThat(cluster.configuration("a").audit()).isNull();
        }
    }

    @Test
    void rejectsDirectoryThatCannotBeCreated() throws IOException {
        Path file = Files.createFile(folder.resolve("file"));

        assertThatThrownBy(() -> new AuditFiles(file, 20_000)).hasMessageContainingAll(file.toString(), "'audit.log'");
    }

    @Test
    void usesLoggerWithoutLogback() throws Exception {
        URL[] classPath = Stream.of(AuditLogs.class, AuditOutput.class, Logger.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
            Class<?> settings = loader.loadClass(AuditSettings.class.getName());
            Method open = loader.loadClass(AuditLogs.class.getName()).getDeclaredMethod("output", settings);
            open.setAccessible(true);

            Object output = open.invoke(null, settings.getConstructors()[0].newInstance(folder, 20_000L));

            open.getReturnType().getMethod("write", boolean.class, String.class).invoke(output, true, "line");
        }
        assertThat(folder).isEmptyDirectory();
    }
}
