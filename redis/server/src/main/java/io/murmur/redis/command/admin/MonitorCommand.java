package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.function.Supplier;

/** Implements MONITOR, which streams the commands of all this node's clients to a connection. */
public final class MonitorCommand implements CommandGroup {

    private final Supplier<Statistics> statistics;

    /** Creates the command. The supplier is not called until the command runs. */
    public MonitorCommand(Supplier<Statistics> statistics) {
        this.statistics = statistics;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                Command.keyless("monitor", 1, "1.0.0", "Streams the commands that this node receives.", this::monitor)
                        .with(Flag.ADMIN, Flag.NOSCRIPT));
    }

    private void monitor(CommandCall call) {
        statistics.get().observer().monitors().add(call.session());
        call.reply(Reply.OK);
    }
}
