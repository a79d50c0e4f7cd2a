package io.murmur.security;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * Logs rejected connections at a limited rate. Identical lines appear at most once a minute, because rejected clients
 * retry often. Lines per second are also capped, so that an attacker cannot flood the log. Thread-safe.
 */
public final class RejectionLog {

    static final int MAX_LINES_PER_SECOND = 20;
    private static final int MAX_RECENT_LINES = 256;
    private static final long DUPLICATE_WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Logger log;
    private final LongSupplier nanoClock;
    private final Map<String, Long> lastNanos = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
            return size() > MAX_RECENT_LINES;
        }
    };

    private long windowStartNanos;
    private int lines;
    private int suppressed;

    public RejectionLog(Logger log, LongSupplier nanoClock) {
        this.log = log;
        this.nanoClock = nanoClock;
        this.windowStartNanos = nanoClock.getAsLong();
    }

    /** Logs a line, unless it is a recent duplicate or exceeds the rate limit. */
    public synchronized void log(String line) {
        long now = nanoClock.getAsLong();
        Long before = lastNanos.get(line);
        if (before != null && now - before < DUPLICATE_WINDOW_NANOS) {
            return;
        }
        if (now - windowStartNanos >= TimeUnit.SECONDS.toNanos(1)) {
            windowStartNanos = now;
            lines = 0;
        }
        if (lines >= MAX_LINES_PER_SECOND) {
            suppressed++;
            return;
        }
        lines++;
        lastNanos.put(line, now);
        if (suppressed > 0) {
            log.info("{} more rejections were not logged", suppressed);
            suppressed = 0;
        }
        log.info("{}", line);
    }
}
