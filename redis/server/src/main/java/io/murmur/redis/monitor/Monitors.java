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

/** Connections that are shown the commands of all others, as they asked for by MONITOR. From any thread. */
public final class Monitors {

    /** Lines that wait for the loop of a monitor; what waits for its socket is bounded by the connection. */
    private static final long MAX_WAITING_BYTES = 32 << 20;

    /** The loop has other connections as well. */
    private static final int MAX_LINES_AT_ONCE = 1000;

    private static final class Monitor {
        private final ClientSession session;
        private final Queue<String> lines = new ConcurrentLinkedQueue<>();
        private final AtomicLong waitingBytes = new AtomicLong();
        private final AtomicBoolean isSending = new AtomicBoolean();

        Monitor(ClientSession session) {
            this.session = session;
        }

        void show(String line) {
            if (waitingBytes.addAndGet(line.length()) > MAX_WAITING_BYTES) {
                session.line().kill();
                return;
            }
            lines.add(line);
            sendSoon();
        }

        private void sendSoon() {
            if (isSending.compareAndSet(false, true)) {
                session.loop().execute(this::send);
            }
        }

        private void send() {
            for (int count = 0; count < MAX_LINES_AT_ONCE; count++) {
                String line = lines.poll();
                if (line == null) {
                    break;
                }
                waitingBytes.addAndGet(-line.length());
                session.line().push(new Reply.Simple(line));
            }
            isSending.set(false);
            if (!lines.isEmpty()) {
                sendSoon();
            }
        }
    }

    private final List<Monitor> monitors = new CopyOnWriteArrayList<>();

    /** Shows a connection all commands from now on, until it ends or is reset. On its loop. */
    public void add(ClientSession session) {
        if (!session.isMonitor()) {
            Monitor monitor = new Monitor(session);
            monitors.add(monitor);
            session.monitor(() -> monitors.remove(monitor));
        }
    }

    /** Returns whether anybody is to be shown commands. */
    public boolean areAny() {
        return !monitors.isEmpty();
    }

    /**
     * Shows a command, unless it is one for administrators.
     *
     * @param origin the client's address, or {@code lua}
     */
    public void show(ResolvedCommand command, String origin) {
        if (areAny() && !command.command().flags().contains(Flag.ADMIN)) {
            String line = MonitorLine.of(
                    Instant.now(), Database.of(command.cache().name()).index(), origin, ShownWords.of(command));
            monitors.forEach(monitor -> monitor.show(line));
        }
    }
}
