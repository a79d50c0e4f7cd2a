package io.murmur.redis.monitor;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandRecorder;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.spi.timing.RequestTimes;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/** Adds the commands of a transaction or a script to the statistics and the monitors, once it has taken effect. */
final class NestedCommandRecorder implements CommandRecorder {

    /**
     * Maximum number of commands per script or transaction that are passed to monitors. Later commands are only
     * counted.
     */
    private static final int MAX_RECORDED = 10_000;

    /** The same for the total size of a script's commands, whose arguments nothing else keeps in memory. */
    private static final int MAX_SCRIPT_BYTES = 4 << 20;

    private record Recorded(ResolvedCommand command, boolean isFromScript, long durationNanos, long netBytes) {}

    private static final class Count {
        private int calls;
        private int failures;
        private long nanos;
    }

    private final ClientSession session;
    private final Statistics statistics;
    private final IdentityHashMap<Command, Count> counts = new IdentityHashMap<>(4);
    private final List<Recorded> recorded = new ArrayList<>();
    private final KeyAccesses scriptAccesses = new KeyAccesses();
    private long scriptBytes;

    NestedCommandRecorder(Statistics statistics, ClientSession session) {
        this.session = session;
        this.statistics = statistics;
    }

    @Override
    public void add(ResolvedCommand command, boolean isFromScript, long durationNanos, Reply reply) {
        Count count = counts.computeIfAbsent(command.command(), first -> new Count());
        if (isFromScript) {
            // The keys of a transaction's commands were counted when they were queued.
            scriptAccesses.add(command);
        }
        count.calls++;
        count.nanos += durationNanos;
        count.failures += reply instanceof Reply.Failed ? 1 : 0;
        if (statistics.observer().shouldRecord(durationNanos)
                && recorded.size() < MAX_RECORDED
                && scriptBytes < MAX_SCRIPT_BYTES) {
            scriptBytes += isFromScript ? command.request().bytes() : 0;
            long netBytes = command.request().wireBytes() + ReplyWriter.wireBytesOf(reply);
            recorded.add(new Recorded(command, isFromScript, durationNanos, netBytes));
        }
    }

    @Override
    public void publish() {
        scriptAccesses.publish(session.connection().hotKeys());
        counts.forEach((command, count) -> statistics.of(command).record(count.calls, count.nanos, count.failures));
        CommandObserver observer = statistics.observer();
        for (Recorded each : recorded) {
            observer.monitors()
                    .publish(
                            each.command,
                            each.isFromScript ? "lua" : session.connection().address());
            if (observer.slowLog().isSlow(each.durationNanos)) {
                observer.slowLog().add(SlowRequest.of(each.command, session), RequestTimes.of(each.durationNanos));
            }
            if (!each.isFromScript) {
                observer.hotKeys().add(each.command, each.durationNanos, each.netBytes);
            }
        }
    }
}
