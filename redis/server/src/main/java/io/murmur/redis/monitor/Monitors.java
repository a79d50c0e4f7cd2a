package io.murmur.redis.monitor;

import io.murmur.model.Database;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.ResolvedCommand;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Streams executed commands to the connections that have sent {@code MONITOR}. Thread-safe. */
public final class Monitors {

    /**
     * Maximum size of the lines queued for a monitor's event loop. The connection limits its output buffer separately.
     */
    private static final long MAX_WAITING_BYTES = 32 << 20;

    /** Maximum number of lines sent per task, so that other connections on the event loop are not starved. */
    private static final int MAX_LINES_PER_TASK = 1000;

    private static final class Monitor {
        private final ClientSession session;
        private final Queue<String> lines = new ConcurrentLinkedQueue<>();
        private final AtomicLong waitingBytes = new AtomicLong();
        private final AtomicBoolean isSending = new AtomicBoolean();

        Monitor(ClientSession session) {
            this.session = session;
        }

        void publish(String line) {
            if (waitingBytes.addAndGet(line.length()) > MAX_WAITING_BYTES) {
                session.connection().kill();
                return;
            }
            lines.add(line);
            scheduleSend();
        }

        private void scheduleSend() {
            if (isSending.compareAndSet(false, true)) {
                session.loop().execute(this::send);
            }
        }

        private void send() {
            for (int count = 0; count < MAX_LINES_PER_TASK; count++) {
                String line = lines.poll();
                if (line == null) {
                    break;
                }
                waitingBytes.addAndGet(-line.length());
                session.connection().push(new Reply.Simple(line));
            }
            isSending.set(false);
            if (!lines.isEmpty()) {
                scheduleSend();
            }
        }
    }

    private final List<Monitor> monitors = new CopyOnWriteArrayList<>();

    /** Registers a connection as a monitor until it is closed or reset. Call it on the connection's event loop. */
    public void add(ClientSession session) {
        if (!session.isMonitor()) {
            Monitor monitor = new Monitor(session);
            monitors.add(monitor);
            session.monitor(() -> monitors.remove(monitor));
        }
    }

    /** Returns whether any connection is monitoring. */
    public boolean hasMonitors() {
        return !monitors.isEmpty();
    }

    /**
     * Sends a command to all monitors, unless it is an administrative command.
     *
     * @param origin the client's address, or {@code lua}
     */
    public void publish(ResolvedCommand command, String origin) {
        if (hasMonitors() && !command.command().has(Flag.ADMIN)) {
            String line = MonitorLine.of(
                    Instant.now(), Database.of(command.cache().name()).index(), origin, RedactedArguments.of(command));
            monitors.forEach(monitor -> monitor.publish(line));
        }
    }
}
