package io.murmur.security.audit;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import io.murmur.security.audit.AuditEvent.Outcome;
import io.murmur.security.audit.EventWindow.Line;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the logins, denials and administration of a node as lines of JSON, and adds the denials to {@code ACL LOG}.
 *
 * <p>Recording never waits for I/O, because a separate thread writes the lines. Each user has an {@link EventWindow}
 * per type and outcome, so a flood displaces neither another kind nor another user. Anonymous clients count as one user.
 * The writing thread also ends the windows, so memory stays bounded while the output is blocked. Thread-safe.
 */
public final class AuditLog implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
    private static final long WINDOW_SECONDS = 60;
    private static final long CLOSE_TIMEOUT_SECONDS = 5;

    private record Kind(AuditEvent.Type type, Outcome outcome, String user) {}

    private final AclLog aclLog;
    private final LongSupplier wallMillis;
    private final @Nullable Writer writer;

    /** The current windows. Guarded by {@code this}, like {@link #unwritten}. */
    private final Map<Kind, EventWindow> windows = new LinkedHashMap<>();

    private List<Line> unwritten = new ArrayList<>();

    /**
     * Starts an audit log.
     *
     * @param node the name of this node
     * @param output null to feed only {@code ACL LOG}; closed with this log
     */
    public AuditLog(String node, LongSupplier wallMillis, @Nullable AuditOutput output) {
        this.aclLog = new AclLog(wallMillis);
        this.wallMillis = wallMillis;
        this.writer = output == null ? null : new Writer(node, output);
        if (writer != null) {
            writer.thread.scheduleWithFixedDelay(this::endWindows, WINDOW_SECONDS, WINDOW_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Returns a log that feeds only {@code ACL LOG}. */
    public static AuditLog withoutOutput() {
        return new AuditLog("", System::currentTimeMillis, null);
    }

    /** Returns the latest denials on all ports. */
    public AclLog aclLog() {
        return aclLog;
    }

    /** Records an event. */
    public void record(AuditEvent event) {
        if (event.outcome() != Outcome.DENIED || event.type() == AuditEvent.Type.CONNECTION) {
            write(event);
            return;
        }
        Actor actor = event.actor();
        record(
                event,
                new AclLog.Details(
                        event.type() == AuditEvent.Type.LOGIN ? "auth" : "command",
                        "toplevel",
                        event.action(),
                        actor.user(),
                        "addr=" + actor.address() + " protocol=" + text(actor.protocol())));
    }

    /** Records a denial, with the description that Redis has for it in {@code ACL LOG}. */
    public void record(AuditEvent denial, AclLog.Details details) {
        aclLog.add(details);
        write(denial);
    }

    private void write(AuditEvent event) {
        if (writer == null) {
            return;
        }
        boolean isFirstUnwritten;
        synchronized (this) {
            boolean wasEmpty = unwritten.isEmpty();
            windows.computeIfAbsent(
                            new Kind(
                                    event.type(), event.outcome(), event.actor().user()),
                            kind -> new EventWindow())
                    .add(event, wallMillis.getAsLong(), unwritten);
            isFirstUnwritten = wasEmpty && !unwritten.isEmpty();
        }
        if (isFirstUnwritten) {
            writer.thread.execute(this::flush);
        }
    }

    private void endWindows() {
        synchronized (this) {
            windows.values().forEach(window -> window.end(unwritten));
            windows.clear();
        }
        flush();
    }

    private void flush() {
        List<Line> lines;
        synchronized (this) {
            lines = unwritten;
            unwritten = new ArrayList<>();
        }
        if (writer != null) {
            lines.forEach(writer::write);
        }
    }

    private static String text(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    /** Writes the remaining lines and counts, and closes the output. Blocks for a few seconds at most. */
    @Override
    public void close() {
        if (writer == null) {
            return;
        }
        writer.thread.execute(this::endWindows);
        writer.thread.execute(writer.output::close);
        writer.thread.shutdown();
        try {
            if (!writer.thread.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("the audit log is blocked, so its last events are lost; check its disk or its reader");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Formats and writes lines on its thread. */
    private static final class Writer {
        private static final DateTimeFormatter TIME =
                new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

        /** Also escapes Unicode's line separators and bidirectional controls, with which a name could forge a line. */
        private static final JsonFactory JSON =
                JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

        private final String node;
        private final AuditOutput output;
        private final ScheduledThreadPoolExecutor thread;
        private long adminLines;
        private long otherLines;

        Writer(String node, AuditOutput output) {
            this.node = node;
            this.output = output;
            this.thread = new ScheduledThreadPoolExecutor(
                    1, new DefaultThreadFactory(node + "-audit", true), new ThreadPoolExecutor.DiscardPolicy());
        }

        void write(Line line) {
            boolean isAdmin = line.event().type() == AuditEvent.Type.ADMIN;
            try {
                output.write(isAdmin, format(line, isAdmin ? ++adminLines : ++otherLines));
            } catch (IOException | RuntimeException e) {
                // An uncaught exception would cancel the periodic task.
                LOG.error("a line of the audit log was lost", e);
            }
        }

        private String format(Line line, long sequence) throws IOException {
            AuditEvent event = line.event();
            StringWriter text = new StringWriter();
            try (JsonGenerator json = JSON.createGenerator(text)) {
                json.writeStartObject();
                json.writeStringField("time", TIME.format(Instant.ofEpochMilli(line.wallMillis())));
                json.writeStringField("node", node);
                json.writeStringField("type", text(event.type()));
                json.writeStringField("user", event.actor().user());
                json.writeStringField("client", event.actor().address());
                json.writeStringField("protocol", text(event.actor().protocol()));
                json.writeStringField("action", event.action());
                json.writeStringField("cache", event.cache());
                json.writeStringField("target", event.target());
                json.writeStringField("outcome", text(event.outcome()));
                json.writeStringField("reason", event.reason());
                json.writeNumberField("count", line.count());
                json.writeNumberField("sequence", sequence);
                json.writeEndObject();
            }
            return text.toString();
        }
    }
}
