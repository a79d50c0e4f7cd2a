package io.murmur.redis.monitor;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandRecorder;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/** Adds the commands of a transaction or a script to the statistics and the monitors, once it has taken effect. */
final class InnerCommands implements CommandRecorder {

    /** Of a script that runs more while somebody watches, the others are only counted. */
    private static final int MAX_SHOWN = 10_000;

    private record Shown(ResolvedCommand command, boolean isOfScript, long tookNanos, long netBytes) {}

    private static final class Count {
        private int calls;
        private int failures;
        private long nanos;
    }

    private final ClientSession session;
    private final Statistics statistics;
    private final IdentityHashMap<Command, Count> counts = new IdentityHashMap<>();
    private final List<Shown> shown = new ArrayList<>();

    InnerCommands(Statistics statistics, ClientSession session) {
        this.session = session;
        this.statistics = statistics;
    }

    @Override
    public void add(ResolvedCommand command, boolean isOfScript, long tookNanos, Reply reply) {
        Count count = counts.computeIfAbsent(command.command(), first -> new Count());
        count.calls++;
        count.nanos += tookNanos;
        count.failures += reply instanceof Reply.Failed ? 1 : 0;
        if (statistics.watch().wants(tookNanos) && shown.size() < MAX_SHOWN) {
            long netBytes = command.request().wireBytes() + ReplyWriter.wireBytesOf(reply);
            shown.add(new Shown(command, isOfScript, tookNanos, netBytes));
        }
    }

    @Override
    public void publish() {
        counts.forEach((command, count) -> statistics.of(command).ran(count.calls, count.nanos, count.failures));
        CommandWatch watch = statistics.watch();
        for (Shown each : shown) {
            watch.monitors()
                    .show(each.command, each.isOfScript ? "lua" : session.line().address());
            watch.ended(each.command, session, each.tookNanos);
            if (!each.isOfScript) {
                watch.hotKeys().add(each.command, each.tookNanos, each.netBytes);
            }
        }
    }
}
