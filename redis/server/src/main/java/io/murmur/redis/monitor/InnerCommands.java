package io.murmur.redis.monitor;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Commands that a transaction or a script has carried out. They are counted and shown once it has taken effect. For one thread at a time. */
final class InnerCommands {

    /** Of a script that runs more while somebody watches, the others are only counted. */
    private static final int MAX_SHOWN = 10_000;

    private record Shown(ResolvedCommand command, boolean isOfScript, long tookNanos, long netBytes) {}

    private static final class Count {
        private int calls;
        private int failures;
        private long nanos;
    }

    private final ClientSession session;
    private final @Nullable Statistics statistics;
    private final IdentityHashMap<Command, Count> counts = new IdentityHashMap<>();
    private final List<Shown> shown = new ArrayList<>();

    InnerCommands(ClientSession session) {
        this.session = session;
        this.statistics = session.statistics();
    }

    void add(ResolvedCommand command, boolean isOfScript, long tookNanos, Reply reply) {
        if (statistics == null) {
            return;
        }
        Count count = counts.computeIfAbsent(command.command(), first -> new Count());
        count.calls++;
        count.nanos += tookNanos;
        count.failures += reply instanceof Reply.Failed ? 1 : 0;
        if (statistics.watch().wants(tookNanos) && shown.size() < MAX_SHOWN) {
            long netBytes = command.request().wireBytes() + ReplyWriter.wireBytesOf(reply);
            shown.add(new Shown(command, isOfScript, tookNanos, netBytes));
        }
    }

    /** Counts and shows them. On the connection's loop. */
    void tell() {
        if (statistics == null) {
            return;
        }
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
