package io.murmur.node.http.endpoints;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.http.api.ApiJson;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Serves {@code /threads}, a thread dump, and {@code /log-levels}. */
final class ProcessEndpoints implements HttpEndpointGroup {

    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(ProcessEndpoints.class);

    private static final int DEFAULT_FRAMES = 12;
    private static final int MAX_FRAMES = 200;

    /** Minimum interval between thread dumps. */
    private static final long DUMP_NANOS = 1_000_000_000;

    private static final List<String> LEVELS = List.of("OFF", "ERROR", "WARN", "INFO", "DEBUG", "TRACE");
    private static final String EXAMPLE = "such as {\"logger\": \"io.murmur.node\", \"level\": \"DEBUG\"}";

    private final Executor httpWorker;
    private final LongSupplier nanos;
    private @Nullable Dump last;

    /**
     * Creates the endpoints.
     *
     * @param httpWorker the single-threaded executor that takes thread dumps
     * @param nanos a monotonic clock in nanoseconds
     */
    ProcessEndpoints(Executor httpWorker, LongSupplier nanos) {
        this.httpWorker = httpWorker;
        this.nanos = nanos;
    }

    @Override
    public void addTo(Routes routes) {
        routes.getProcess("/threads", this::threads, "frames");
        // An embedded node may use a logging backend other than Logback.
        if (LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.")) {
            routes.get("/log-levels", (request, responder) -> responder.json(levels()));
            routes.put("/log-levels", this::setLevel);
            routes.post("/log-levels", this::setLevel);
        }
    }

    // ---- threads

    private void threads(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        int frames = (int) request.parameter("frames", DEFAULT_FRAMES, 0, MAX_FRAMES);
        responder.respondAsync(CompletableFuture.supplyAsync(() -> Response.json(threads(dump(), frames)), httpWorker));
    }

    /** A thread dump, sorted by thread name. */
    private record Dump(long atNanos, Instant at, List<ThreadInfo> threads, Set<Long> deadlocked) {

        static Dump take(long nowNanos) {
            ThreadMXBean bean = ManagementFactory.getThreadMXBean();
            long[] deadlocked = bean.findDeadlockedThreads();
            return new Dump(
                    nowNanos,
                    Instant.now(),
                    Arrays.stream(bean.dumpAllThreads(false, false, MAX_FRAMES))
                            .sorted(Comparator.comparing(ThreadInfo::getThreadName))
                            .toList(),
                    LongStream.of(deadlocked == null ? new long[0] : deadlocked)
                            .boxed()
                            .collect(Collectors.toSet()));
        }
    }

    /**
     * Returns a thread dump, cached for one second because each dump pauses all threads. Runs on the HTTP worker
     * thread.
     */
    private Dump dump() {
        long now = nanos.getAsLong();
        Dump dump = last;
        if (dump == null || now - dump.atNanos() >= DUMP_NANOS) {
            dump = Dump.take(now);
            last = dump;
        }
        return dump;
    }

    private static ObjectNode threads(Dump dump, int frames) {
        ThreadMXBean bean = ManagementFactory.getThreadMXBean();
        ObjectNode json = ApiJson.object();
        json.put("at", dump.at().toString());
        json.put("threads", dump.threads().size());
        ArrayNode names = json.putArray("deadlocked");
        ArrayNode lines = json.putArray("items");
        for (ThreadInfo thread : dump.threads()) {
            if (dump.deadlocked().contains(thread.getThreadId())) {
                names.add(thread.getThreadName());
            }
            describe(lines.addObject(), thread, bean.getThreadCpuTime(thread.getThreadId()), frames);
        }
        return json;
    }

    private static void describe(ObjectNode line, ThreadInfo thread, long cpuNanos, int maxFrames) {
        line.put("name", thread.getThreadName());
        line.put("id", thread.getThreadId());
        line.put("state", thread.getThreadState().name());
        line.put("cpuSeconds", Math.max(0, cpuNanos) / 1e9);
        if (thread.getLockName() != null) {
            line.put("waitsFor", thread.getLockName());
        }
        if (thread.getLockOwnerName() != null) {
            line.put("heldBy", thread.getLockOwnerName());
        }
        ArrayNode frames = line.putArray("frames");
        Arrays.stream(thread.getStackTrace()).limit(maxFrames).forEach(frame -> frames.add(frame.toString()));
    }

    // ---- log levels

    private static LoggerContext loggers() {
        return (LoggerContext) LoggerFactory.getILoggerFactory();
    }

    /** Lists Murmur's loggers and any other logger with an explicit level. */
    private static ObjectNode levels() {
        ObjectNode json = ApiJson.object();
        ArrayNode lines = json.putArray("loggers");
        for (Logger logger : loggers().getLoggerList()) {
            if (logger.getLevel() != null || logger.getName().startsWith("io.murmur")) {
                describe(lines.addObject(), logger);
            }
        }
        return json;
    }

    private static ObjectNode describe(ObjectNode line, Logger logger) {
        Level explicitLevel = logger.getLevel();
        return line.put("logger", logger.getName())
                .put("level", explicitLevel == null ? null : explicitLevel.toString())
                .put("effective", logger.getEffectiveLevel().toString());
    }

    private void setLevel(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        JsonNode body = read(request.text());
        String name = body.path("logger").asText();
        if (!body.path("logger").isTextual() || !name.matches("[A-Za-z0-9_$]+(\\.[A-Za-z0-9_$]+)*")) {
            throw HttpStatusException.badRequest("\"logger\" must be ROOT or a class or package name, " + EXAMPLE);
        }
        Level level = level(body.path("level"));
        if (level == null && name.equals(org.slf4j.Logger.ROOT_LOGGER_NAME)) {
            throw HttpStatusException.badRequest("ROOT needs a level, because it has no parent logger");
        }
        Logger logger = loggers().getLogger(name);
        Level before = logger.getLevel();
        logger.setLevel(level);
        LOG.info("{} set the log level of {} to {} (was {})", request.remote(), name, level, before);
        responder.json(describe(ApiJson.object(), logger)
                .put("previous", before == null ? null : before.toString())
                .put("matchingLoggers", countAffectedLoggers(name)));
    }

    /** Counts the loggers that the name covers. Zero usually means that the name is misspelled. */
    private static long countAffectedLoggers(String name) {
        return loggers().getLoggerList().stream()
                .map(Logger::getName)
                .filter(other -> name.equals(org.slf4j.Logger.ROOT_LOGGER_NAME)
                        || other.startsWith(name + ".")
                        || (other.equals(name) && isAClass(name)))
                .count();
    }

    private static boolean isAClass(String name) {
        return Character.isUpperCase(name.charAt(name.lastIndexOf('.') + 1));
    }

    private static JsonNode read(String text) throws HttpStatusException {
        JsonNode body = StrictJson.readObject(text, EXAMPLE);
        for (String field : (Iterable<String>) body::fieldNames) {
            if (!field.equals("logger") && !field.equals("level")) {
                throw HttpStatusException.badRequest("unknown field \"" + field + "\"; expected logger and level");
            }
        }
        return body;
    }

    private static @Nullable Level level(JsonNode value) throws HttpStatusException {
        if (value.isNull()) {
            return null;
        }
        String name = value.asText().toUpperCase(Locale.ROOT);
        if (!LEVELS.contains(name)) {
            throw HttpStatusException.badRequest(
                    (value.isMissingNode() ? "\"level\" is missing" : "'" + value.asText() + "' is not a log level")
                            + "; expected " + String.join(", ", LEVELS) + ", or null to inherit the parent's level");
        }
        return Level.toLevel(name);
    }
}
