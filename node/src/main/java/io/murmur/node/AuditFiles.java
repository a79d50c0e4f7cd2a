package io.murmur.node;

import ch.qos.logback.core.Context;
import ch.qos.logback.core.ContextBase;
import ch.qos.logback.core.encoder.EchoEncoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.status.Status;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import io.murmur.security.audit.AuditOutput;
import io.murmur.storage.file.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the audit log to files that Logback rotates. Administration and the other events each have half of the size
 * limit. The appenders belong to no logger, so a change of log levels cannot silence them.
 */
final class AuditFiles implements AuditOutput {

    private static final Logger LOG = LoggerFactory.getLogger(AuditFiles.class);

    /** Number of files of each log, including the current one. */
    private static final int FILES = 10;

    private final Context context = new ContextBase();
    private final RollingFileAppender<String> admin;
    private final RollingFileAppender<String> access;

    /**
     * Opens {@code admin.log} and {@code access.log} for appending, and creates the directory if necessary.
     *
     * @throws IOException if a file cannot be opened
     */
    AuditFiles(Path directory, long maxBytes) throws IOException {
        context.getStatusManager().add(AuditFiles::report);
        try {
            FileDisk.createDirectory(directory);
        } catch (IOException e) {
            throw unwritable(directory);
        }
        this.admin = open(directory.resolve("admin.log"), maxBytes / 2);
        this.access = open(directory.resolve("access.log"), maxBytes / 2);
        if (!admin.isStarted() || !access.isStarted()) {
            close();
            throw unwritable(directory);
        }
    }

    private static IOException unwritable(Path directory) {
        return new IOException("the audit log cannot be written to " + directory
                + "; grant this user write access, or change the setting 'audit.log'");
    }

    /** Logs a failure of an appender, which Logback does not throw. */
    private static void report(Status status) {
        if (status.getLevel() >= Status.WARN) {
            LOG.error(
                    "the audit log cannot be written or rotated; check its disk: {}",
                    status.getMessage(),
                    status.getThrowable());
        }
    }

    private RollingFileAppender<String> open(Path file, long maxBytes) {
        RollingFileAppender<String> appender = new RollingFileAppender<>();
        appender.setContext(context);
        appender.setName(file.toString());
        appender.setFile(file.toString());
        appender.setEncoder(new EchoEncoder<>());

        appender.setRollingPolicy(new NumberedFiles(file));

        SizeBasedTriggeringPolicy<String> trigger = new SizeBasedTriggeringPolicy<>();
        trigger.setContext(context);
        trigger.setMaxFileSize(new FileSize(maxBytes / FILES));
        // By default, the size is checked only once a minute.
        trigger.setCheckIncrement(Duration.buildByMilliseconds(0));
        trigger.start();
        appender.setTriggeringPolicy(trigger);

        appender.start();
        return appender;
    }

    /** Renames a full file to {@code FILE.1}. Logback's own policy would parse the directory's name as a pattern. */
    private static final class NumberedFiles extends RollingPolicyBase {
        private final Path file;

        NumberedFiles(Path file) {
            this.file = file;
        }

        @Override
        public void rollover() {
            try {
                for (int number = FILES - 1; number > 0; number--) {
                    Path newer = number == 1 ? file : Path.of(file + "." + (number - 1));
                    if (Files.exists(newer)) {
                        Files.move(newer, Path.of(file + "." + number), StandardCopyOption.REPLACE_EXISTING);
                    }
                }
            } catch (IOException e) {
                throw new RolloverFailure("cannot rotate " + file, e);
            }
        }

        @Override
        public String getActiveFileName() {
            return file.toString();
        }
    }

    @Override
    public void write(boolean isAdmin, String line) {
        (isAdmin ? admin : access).doAppend(line);
    }

    @Override
    public void close() {
        admin.stop();
        access.stop();
    }
}
