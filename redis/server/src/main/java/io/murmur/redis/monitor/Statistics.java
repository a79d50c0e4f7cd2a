package io.murmur.redis.monitor;

import io.murmur.redis.command.Commands;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandRecorder;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the commands, errors, connections and network traffic of the Redis server. Thread-safe. */
public final class Statistics {

    /** Maximum number of distinct error codes counted, as in Redis. Scripts can produce arbitrary codes. */
    private static final int MAX_CODES = 128;

    /** The counters of one command. */
    public static final class CommandStats {
        private final CommandLatencies histogram = new CommandLatencies();
        private final LongAdder nanos = new LongAdder();
        private final LongAdder rejected = new LongAdder();
        private final LongAdder failed = new LongAdder();

        /** Returns the number of executions. */
        public long calls() {
            return histogram.calls();
        }

        /** Returns the latency histogram. */
        public CommandLatencies histogram() {
            return histogram;
        }

        /** Returns the total duration of all executions, each from its start to its reply. */
        public long nanos() {
            return nanos.sum();
        }

        /**
         * Returns the number of requests rejected before execution, for example for wrong arity or a missing
         * permission.
         */
        public long rejected() {
            return rejected.sum();
        }

        /** Returns the number of executions that returned an error. */
        public long failed() {
            return failed.sum();
        }

        /** Records a batch of executions and their total duration. */
        public void record(int count, long durationNanos, int failures) {
            histogram.add(count, durationNanos / count);
            nanos.add(durationNanos);
            if (failures > 0) {
                failed.add(failures);
            }
        }

        public void reject() {
            rejected.increment();
        }

        private void reset() {
            histogram.reset();
            nanos.reset();
            rejected.reset();
            failed.reset();
        }
    }

    private final IdentityHashMap<Command, CommandStats> byCommand = new IdentityHashMap<>();
    private final Map<String, LongAdder> byCode = new ConcurrentHashMap<>();
    private final LongAdder errors = new LongAdder();
    private final LongAdder connections = new LongAdder();
    private final LongAdder rejectedConnections = new LongAdder();
    private final LongAdder bytesIn = new LongAdder();
    private final LongAdder bytesOut = new LongAdder();
    private final LongAdder malformed = new LongAdder();
    private final CommandObserver observer;
    private final Throughput throughput = new Throughput();

    public Statistics(Commands commands, SlowLog slowLog) {
        this.observer = new CommandObserver(slowLog);
        commands.allWithSubcommands().forEach(command -> byCommand.put(command, new CommandStats()));
    }

    /**
     * Advances the coarse clock and samples throughput. One thread must call it every
     * {@value CommandObserver#TICK_MILLIS} ms.
     */
    public void tick() {
        observer.tick();
        long now = System.nanoTime();
        if (throughput.isDue(now)) {
            throughput.sample(now, new Throughput.Amount(calls(), bytesIn(), bytesOut()));
        }
    }

    /** Returns a recorder for the commands of one transaction or script of {@code session}. */
    public CommandRecorder newRecorder(ClientSession session) {
        return new NestedCommandRecorder(this, session);
    }

    /** Returns the recent command and byte rates. */
    public Throughput throughput() {
        return throughput;
    }

    /** Returns the observer that feeds {@code SLOWLOG}, {@code MONITOR} and similar tools. */
    public CommandObserver observer() {
        return observer;
    }

    public CommandStats of(Command command) {
        return Objects.requireNonNull(byCommand.get(command));
    }

    /** Returns the counters of every command that has been used, by command name. */
    public SortedMap<String, CommandStats> commands() {
        SortedMap<String, CommandStats> called = new TreeMap<>();
        byCommand.forEach((command, counts) -> {
            if (counts.calls() + counts.rejected() > 0) {
                called.put(command.name(), counts);
            }
        });
        return called;
    }

    public void failed(String error) {
        errors.increment();
        int space = error.indexOf(' ');
        String code = space < 0 ? error : error.substring(0, space);
        LongAdder counted = byCode.get(code);
        if (counted == null && byCode.size() < MAX_CODES) {
            counted = byCode.computeIfAbsent(code, fresh -> new LongAdder());
        }
        if (counted != null) {
            counted.increment();
        }
    }

    /** Returns the number of error replies by error code. */
    public SortedMap<String, Long> errors() {
        SortedMap<String, Long> codes = new TreeMap<>();
        byCode.forEach((code, count) -> codes.put(code, count.sum()));
        return codes;
    }

    public long totalErrors() {
        return errors.sum();
    }

    /** Returns the total number of executed commands. */
    public long calls() {
        return byCommand.values().stream().mapToLong(CommandStats::calls).sum();
    }

    public void recordConnection() {
        connections.increment();
    }

    /** Returns the total number of accepted connections. */
    public long connections() {
        return connections.sum();
    }

    public void recordRejectedConnection() {
        rejectedConnections.increment();
    }

    /** Returns the number of connections rejected because of the connection limit or a shutdown. */
    public long rejectedConnections() {
        return rejectedConnections.sum();
    }

    public void read(long bytes) {
        bytesIn.add(bytes);
    }

    public long bytesIn() {
        return bytesIn.sum();
    }

    public void wrote(long bytes) {
        bytesOut.add(bytes);
    }

    public long bytesOut() {
        return bytesOut.sum();
    }

    public void malformed() {
        malformed.increment();
    }

    /** Returns the number of connections closed because of a protocol error. */
    public long protocolErrors() {
        return malformed.sum();
    }

    /** Resets the command, error, connection and byte counters, for {@code CONFIG RESETSTAT}. */
    public void reset() {
        byCommand.values().forEach(CommandStats::reset);
        byCode.clear();
        errors.reset();
        connections.reset();
        rejectedConnections.reset();
        bytesIn.reset();
        bytesOut.reset();
    }
}
