package io.murmur.node;

import io.murmur.node.config.AuditSettings;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.security.Security;
import io.murmur.security.audit.Actor;
import io.murmur.security.audit.AuditEvent;
import io.murmur.security.audit.AuditLog;
import io.murmur.security.audit.AuditOutput;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the audit log that a node's configuration selects. */
final class AuditLogs {

    private AuditLogs() {}

    /**
     * Opens the log, and records the node's start, its reloads and its stop.
     *
     * @param security null if security is off
     * @param teardown closes the log
     */
    static AuditLog open(
            NodeConfiguration configuration, @Nullable Security security, LongSupplier wallMillis, Teardown teardown)
            throws IOException {
        AuditSettings settings = configuration.audit();
        AuditLog log = new AuditLog(configuration.name(), wallMillis, settings == null ? null : output(settings));
        log.record(Actor.SELF.completed(AuditEvent.Type.ADMIN, "start", "", "", null));
        if (security != null) {
            // The error may quote the users file.
            security.onReload((files, isLoaded) -> log.record(Actor.SELF.completed(
                    AuditEvent.Type.ADMIN, "reload", "", files, isLoaded ? null : "see the node's log")));
        }
        teardown.add(() -> {
            log.record(Actor.SELF.completed(AuditEvent.Type.ADMIN, "stop", "", "", null));
            log.close();
        });
        return log;
    }

    static AuditOutput output(AuditSettings settings) throws IOException {
        Path directory = settings.directory();
        if (directory == null) {
            return (isAdmin, line) -> System.out.println(line);
        }
        try {
            return new AuditFiles(directory, settings.maxBytes());
        } catch (LinkageError e) {
            // An application that embeds a node may have another logging backend than Logback.
            Logger logger = LoggerFactory.getLogger(AuditLog.class);
            logger.warn(
                    "the audit log goes to this logger at level INFO, because writing it to {} needs Logback ({})",
                    directory,
                    e.toString());
            return (isAdmin, line) -> logger.info("{}", line);
        }
    }
}
