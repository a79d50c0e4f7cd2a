package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.function.Supplier;

/** MONITOR: shows a connection the commands of all clients of this node. */
public final class MonitorCommand implements CommandGroup {

    private final Supplier<Statistics> statistics;

    /** @param statistics asked when a command comes */
    public MonitorCommand(Supplier<Statistics> statistics) {
        this.statistics = statistics;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SERVER;
    }

    @Override
    public List<Command> commands() {
        return List.of(Command.plain("monitor", 1, "1.0.0", "Shows what clients do at this node.", this::monitor)
                .with(Flag.ADMIN, Flag.NOSCRIPT));
    }

    private void monitor(CommandCall call) {
        statistics.get().watch().monitors().add(call.session());
        call.answer(Reply.OK);
    }
}
