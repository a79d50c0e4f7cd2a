package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class FileReloaderTest {

    @TempDir
    private Path folder = Path.of(".");

    private int loads;
    private boolean isReadable = true;

    private FileReloader<String> reloader(Path... files) throws IOException {
        return new FileReloader<>("texts", List.of(files), () -> {
            loads++;
            if (!isReadable) {
                throw new IOException("permission denied");
            }
            StringBuilder all = new StringBuilder();
            for (Path file : files) {
                all.append(Files.readString(file));
            }
            if (all.indexOf("broken") >= 0) {
                throw new IOException("it is broken");
            }
            return all.toString();
        });
    }

    /** Polls twice: the first poll detects the change, and the second finds the files stable and reloads them. */
    private static boolean pollTwice(FileReloader<String> reloader) {
        assertThat(reloader.refresh()).isFalse();
        return reloader.refresh();
    }

    @Test
    void doesNotReloadUnchangedFiles() throws IOException {
        FileReloader<String> reloader = reloader(Files.writeString(folder.resolve("a"), "1"));

        assertThat(reloader.refresh()).isFalse();
        assertThat(loads).isEqualTo(1);
    }

    @Test
    void explicitLoadTakesEffectImmediately() throws IOException {
        Path a = Files.writeString(folder.resolve("a"), "1");
        FileReloader<String> reloader = reloader(a);

        Files.writeString(a, "22");
        reloader.load();
        assertThat(reloader.current()).isEqualTo("22");
        assertThat(pollTwice(reloader)).isFalse();
        assertThat(loads).isEqualTo(2);

        Files.writeString(a, "broken");
        assertThatThrownBy(reloader::load).hasMessage("it is broken");
        assertThat(reloader.current()).isEqualTo("22");
    }

    @Test
    void reloadsWhenSizeOrModificationTimeChanges() throws IOException {
        Path a = Files.writeString(folder.resolve("a"), "1");
        Path b = Files.writeString(folder.resolve("b"), "2");
        FileReloader<String> reloader = reloader(a, b);

        Files.writeString(b, "22");
        assertThat(pollTwice(reloader)).isTrue();
        assertThat(reloader.current()).isEqualTo("122");

        Files.writeString(a, "3");
        Files.setLastModifiedTime(a, FileTime.fromMillis(1_000_000));
        assertThat(pollTwice(reloader)).isTrue();
        assertThat(reloader.current()).isEqualTo("322");
    }

    @Test
    void waitsUntilFileIsStable() throws IOException {
        Path file = Files.writeString(folder.resolve("a"), "1");
        FileReloader<String> reloader = reloader(file);

        Files.writeString(file, "half ");
        assertThat(reloader.refresh()).isFalse();
        Files.writeString(file, "half and half");
        assertThat(reloader.refresh()).isFalse();
        assertThat(reloader.current()).isEqualTo("1");

        assertThat(reloader.refresh()).isTrue();
        assertThat(reloader.current()).isEqualTo("half and half");
        assertThat(loads).isEqualTo(2);
    }

    @Test
    void retriesFailedLoadWithoutFileChange() throws IOException {
        Path file = Files.writeString(folder.resolve("a"), "1");
        FileReloader<String> reloader = reloader(file);
        Files.writeString(file, "new");
        isReadable = false;
        Logger logger = (Logger) LoggerFactory.getLogger(FileReloader.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            assertThat(pollTwice(reloader)).isFalse();
            assertThat(reloader.refresh()).isFalse();
            assertThat(log.list)
                    .extracting(ILoggingEvent::getFormattedMessage)
                    .filteredOn(line -> line.contains("permission denied"))
                    .as("logged once")
                    .hasSize(1);
        } finally {
            logger.detachAppender(log);
        }

        isReadable = true;

        assertThat(reloader.refresh()).isTrue();
        assertThat(reloader.current()).isEqualTo("new");
        assertThat(reloader.refresh()).isFalse();
    }

    @Test
    void keepsPreviousValueWhenFileIsInvalidOrMissing() throws IOException {
        Path file = Files.writeString(folder.resolve("a"), "1");
        FileReloader<String> reloader = reloader(file);

        Files.writeString(file, "broken");
        assertThat(pollTwice(reloader)).isFalse();
        assertThat(reloader.current()).isEqualTo("1");

        Files.delete(file);
        assertThat(pollTwice(reloader)).isFalse();
        assertThat(reloader.current()).isEqualTo("1");

        Files.writeString(file, "repaired");
        assertThat(pollTwice(reloader)).isTrue();
        assertThat(reloader.current()).isEqualTo("repaired");
    }

    @Test
    void failsWhenInitialLoadFails() throws IOException {
        Path file = Files.writeString(folder.resolve("a"), "broken");

        assertThatThrownBy(() -> reloader(file)).hasMessage("it is broken");
    }
}
