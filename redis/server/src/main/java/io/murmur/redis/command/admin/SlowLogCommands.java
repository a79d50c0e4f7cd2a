package io.murmur.redis.command.admin;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Implements SLOWLOG, which reports this node's recent slow requests, including those of Java clients. */
public final class SlowLogCommands implements CommandGroup {

    private static final String BAD_COUNT = "ERR count should be greater than or equal to -1";
    private static final int DEFAULT_COUNT = 10;

    private final Supplier<Statistics> statistics;

    /** Creates the commands. The supplier is not called until a command runs. */
    public SlowLogCommands(Supplier<Statistics> statistics) {
        this.statistics = statistics;
    }

    private SlowLog log() {
        return statistics.get().observer().slowLog();
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("slowlog|get", this::get);
        handlers.add("slowlog|len", call -> call.reply(Reply.number(log().length())));
        handlers.add("slowlog|reset", this::reset);
    }

    private void get(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3) {
            throw CommandException.subcommandSyntax(request);
        }
        long count = request.size() == 3 ? CommandRequest.integer(request.argument(2), BAD_COUNT) : DEFAULT_COUNT;
        check(count >= -1, BAD_COUNT);
        call.reply(new Reply.Array(log().latest(count == -1 ? Long.MAX_VALUE : count).stream()
                .map(SlowLogCommands::row)
                .toList()));
    }

    private static Reply row(SlowLog.Entry entry) {
        return Reply.array(
                Reply.number(entry.id()),
                Reply.number(TimeUnit.MILLISECONDS.toSeconds(entry.unixMillis())),
                Reply.number(TimeUnit.NANOSECONDS.toMicros(entry.times().nanos())),
                Reply.arrayOf(entry.request().arguments(), Reply.Bulk::new),
                Reply.bulk(entry.request().client().address()),
                Reply.bulk(entry.request().client().name()));
    }

    private void reset(CommandCall call) {
        call.afterCommit(log()::clear);
        call.reply(Reply.OK);
    }
}
