package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.function.Supplier;

/** Implements MONITOR, which streams the commands of all this node's clients to a connection. */
public final class MonitorCommand implements CommandGroup {

    private final Supplier<Statistics> statistics;

    /** Creates the command. The supplier is not called until the command runs. */
    public MonitorCommand(Supplier<Statistics> statistics) {
        this.statistics = statistics;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("monitor", this::monitor);
    }

    private void monitor(CommandCall call) {
        statistics.get().observer().monitors().add(call.session());
        call.reply(Reply.OK);
    }
}
