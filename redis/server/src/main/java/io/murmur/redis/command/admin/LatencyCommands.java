package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.monitor.CommandTimes;
import io.murmur.redis.monitor.CommandWatch;
import io.murmur.redis.monitor.LatencyMonitor.Series;
import io.murmur.redis.monitor.LatencyMonitor.Spike;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** LATENCY: when commands took long at this node, and how long each command takes. */
public final class LatencyCommands implements CommandGroup {

    private final Supplier<Statistics> statistics;

    /** @param statistics asked when a command comes */
    public LatencyCommands(Supplier<Statistics> statistics) {
        this.statistics = statistics;
    }

    private CommandWatch watch() {
        return statistics.get().watch();
    }

    private Map<String, Series> series() {
        return watch().latencies().series();
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SERVER;
    }

    @Override
    public List<Command> commands() {
        return List.of(Command.holding(
                "latency",
                "2.8.13",
                "How long commands take at this node.",
                List.of(
                        of("latest", 2, "2.8.13", "The last spike of each kind.", this::latest),
                        of("history", 3, "2.8.13", "The spikes of a kind.", this::history),
                        of("graph", 3, "2.8.13", "The spikes of a kind, drawn.", this::graph),
                        of("doctor", 2, "2.8.13", "What the spikes may come from.", this::doctor),
                        of("reset", -2, "2.8.13", "Forgets spikes.", this::reset),
                        of("histogram", -2, "7.0.0", "How many calls took how long.", this::histogram),
                        Command.help(
                                "latency",
                                "2.8.13",
                                "DOCTOR",
                                "    Return a human readable latency analysis report.",
                                "GRAPH <event>",
                                "    Return an ASCII latency graph for the <event> class.",
                                "HISTORY <event>",
                                "    Return time-latency samples for the <event> class.",
                                "LATEST",
                                "    Return the latest latency samples for all events.",
                                "RESET [<event> ...]",
                                "    Reset latency data of one or more <event> classes.",
                                "    (default: reset all data for all event classes)",
                                "HISTOGRAM [COMMAND ...]",
                                "    Return a cumulative distribution of latencies in the format of a histogram for the specified command names.",
                                "    If no commands are specified then all histograms are replied."))));
    }

    private static Command of(String name, int arity, String since, String summary, Command.Handler handler) {
        return Command.plain("latency|" + name, arity, since, summary, handler).with(Flag.ADMIN, Flag.NOSCRIPT);
    }

    private void latest(CommandCall call) {
        List<Reply> rows = new ArrayList<>();
        series().forEach((event, series) -> rows.add(new Reply.Items(List.of(
                Reply.bulk(event),
                Reply.number(series.last().unixSeconds()),
                Reply.number(series.last().millis()),
                Reply.number(series.worstMillis())))));
        call.answer(new Reply.Items(rows));
    }

    private void history(CommandCall call) {
        Series series = series().get(call.request().text(2));
        List<Spike> spikes = series == null ? List.of() : series.spikes();
        call.answer(new Reply.Items(spikes.stream()
                .map(spike -> new Reply.Items(List.of(Reply.number(spike.unixSeconds()), Reply.number(spike.millis()))))
                .toList()));
    }

    private void graph(CommandCall call) {
        String event = call.request().text(2);
        Series series = series().get(event);
        if (series == null) {
            throw new CommandRefusal("ERR No samples available for event '" + event + "'");
        }
        call.answer(new Reply.Verbatim(LatencyGraph.of(event, series, nowSeconds())));
    }

    private static long nowSeconds() {
        return TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
    }

    private void doctor(CommandCall call) {
        if (watch().spikeMillis() == 0) {
            call.answer(new Reply.Verbatim("Nobody looks for spikes of latency at this node. Have it done with"
                    + " CONFIG SET latency-monitor-threshold <milliseconds>.\n"));
            return;
        }
        StringBuilder report = new StringBuilder();
        series().forEach((event, series) ->
                report.append(event).append(": ").append(described(series)).append('\n'));
        call.answer(new Reply.Verbatim(
                report.isEmpty()
                        ? "No command took " + watch().spikeMillis() + " ms or longer.\n"
                        : report
                                + "\nSLOWLOG GET names the slow commands, and the node's HTTP page /requests/slow the nodes that each has waited"
                                + " for.\nLATENCY HISTOGRAM tells how long each command takes.\n"));
    }

    private static String described(Series series) {
        List<Spike> spikes = series.spikes();
        double mean = spikes.stream().mapToLong(Spike::millis).average().orElse(0);
        return String.format(
                Locale.ROOT,
                "%d spikes in the last %d s, %.0f ms in the mean, %d ms at worst",
                spikes.size(),
                Math.max(0, nowSeconds() - spikes.get(0).unixSeconds()),
                mean,
                series.worstMillis());
    }

    /** Of all kinds unless some are named. */
    private void reset(CommandCall call) {
        CommandRequest request = call.request();
        List<String> events = request.size() == 2 ? List.copyOf(series().keySet()) : new ArrayList<>();
        for (int place = 2; place < request.size(); place++) {
            events.add(request.text(place));
        }
        call.answer(
                Reply.number(events.stream().filter(watch().latencies()::forget).count()));
    }

    /** Of a command that holds others its subcommands are told. */
    private void histogram(CommandCall call) {
        CommandRequest request = call.request();
        SortedMap<String, Statistics.OfCommand> all = statistics.get().commands();
        SortedMap<String, Statistics.OfCommand> wanted = new TreeMap<>();
        for (int place = 2; place < request.size(); place++) {
            String name = request.text(place).toLowerCase(Locale.ROOT);
            all.forEach((command, counts) -> {
                if (command.equals(name) || command.startsWith(name + "|")) {
                    wanted.put(command, counts);
                }
            });
        }
        call.answer(new Reply.Pairs((request.size() == 2 ? all : wanted)
                .entrySet().stream()
                        .filter(entry -> entry.getValue().calls() > 0)
                        .map(entry -> ServerWords.pair(
                                entry.getKey(), histogram(entry.getValue().times())))
                        .toList()));
    }

    private static Reply histogram(CommandTimes times) {
        return new Reply.Pairs(List.of(
                ServerWords.pair("calls", Reply.number(times.calls())),
                ServerWords.pair(
                        "histogram_usec",
                        new Reply.Pairs(times.cumulative().entrySet().stream()
                                .map(entry -> Map.entry(Reply.number(entry.getKey()), Reply.number(entry.getValue())))
                                .toList()))));
    }
}
