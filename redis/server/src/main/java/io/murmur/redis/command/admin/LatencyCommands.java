package io.murmur.redis.command.admin;

import io.murmur.model.Units;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.monitor.CommandLatencies;
import io.murmur.redis.monitor.LatencyMonitor.Series;
import io.murmur.redis.monitor.LatencyMonitor.Spike;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Implements LATENCY, which reports this node's latency spikes and per-command histograms. */
public final class LatencyCommands implements CommandGroup {

    private final Supplier<Statistics> statistics;

    /** Creates the commands. The supplier is not called until a command runs. */
    public LatencyCommands(Supplier<Statistics> statistics) {
        this.statistics = statistics;
    }

    private SlowLog slowLog() {
        return statistics.get().observer().slowLog();
    }

    private Map<String, Series> series() {
        return slowLog().latencies().series();
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("latency|latest", this::latest);
        handlers.add("latency|history", this::history);
        handlers.add("latency|graph", this::graph);
        handlers.add("latency|doctor", this::doctor);
        handlers.add("latency|reset", this::reset);
        handlers.add("latency|histogram", this::histogram);
    }

    private void latest(CommandCall call) {
        List<Reply> rows = new ArrayList<>();
        series().forEach((event, series) -> rows.add(Reply.array(
                Reply.bulk(event),
                Reply.number(series.last().unixSeconds()),
                Reply.number(series.last().millis()),
                Reply.number(series.worstMillis()))));
        call.reply(new Reply.Array(rows));
    }

    private void history(CommandCall call) {
        Series series = series().get(call.request().text(2));
        List<Spike> spikes = series == null ? List.of() : series.spikes();
        call.reply(Reply.arrayOf(
                spikes, spike -> Reply.array(Reply.number(spike.unixSeconds()), Reply.number(spike.millis()))));
    }

    private void graph(CommandCall call) {
        String event = call.request().text(2);
        Series series = series().get(event);
        if (series == null) {
            throw new CommandException("ERR No samples available for event '" + event + "'");
        }
        call.reply(new Reply.Verbatim(LatencyGraph.of(event, series, nowSeconds())));
    }

    private static long nowSeconds() {
        return TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
    }

    private void doctor(CommandCall call) {
        if (slowLog().spikeMillis() == 0) {
            call.reply(new Reply.Verbatim("Latency monitoring is disabled on this node. Enable it with"
                    + " CONFIG SET latency-monitor-threshold <milliseconds>.\n"));
            return;
        }
        StringBuilder report = new StringBuilder();
        series().forEach((event, series) ->
                report.append(event).append(": ").append(describe(series)).append('\n'));
        call.reply(new Reply.Verbatim(
                report.isEmpty()
                        ? "No command took " + Units.millis(slowLog().spikeMillis()) + " or longer.\n"
                        : report + "\nSLOWLOG GET lists slow commands. The HTTP endpoint /requests/slow shows what"
                                + " they waited for.\nLATENCY HISTOGRAM shows latency by command.\n"));
    }

    private static String describe(Series series) {
        List<Spike> spikes = series.spikes();
        double mean = spikes.stream().mapToLong(Spike::millis).average().orElse(0);
        return String.format(
                Locale.ROOT,
                "%d spikes in the last %s, mean %s, worst %s",
                spikes.size(),
                Units.seconds(Math.max(0, nowSeconds() - spikes.get(0).unixSeconds())),
                Units.millis(Math.round(mean)),
                Units.millis(series.worstMillis()));
    }

    /** Resets the named latency events, or all events if none is named. */
    private void reset(CommandCall call) {
        CommandRequest request = call.request();
        List<String> events = request.size() == 2 ? List.copyOf(series().keySet()) : new ArrayList<>();
        for (int index = 2; index < request.size(); index++) {
            events.add(request.text(index));
        }
        call.reply(Reply.number(
                events.stream().filter(slowLog().latencies()::reset).count()));
    }

    /** Handles LATENCY HISTOGRAM. A container command such as CONFIG selects all its subcommands. */
    private void histogram(CommandCall call) {
        CommandRequest request = call.request();
        SortedMap<String, Statistics.CommandStats> all = statistics.get().commands();
        SortedMap<String, Statistics.CommandStats> wanted = new TreeMap<>();
        for (int index = 2; index < request.size(); index++) {
            String name = request.text(index).toLowerCase(Locale.ROOT);
            all.forEach((command, counts) -> {
                if (command.equals(name) || command.startsWith(name + "|")) {
                    wanted.put(command, counts);
                }
            });
        }
        call.reply(new Reply.Pairs((request.size() == 2 ? all : wanted)
                .entrySet().stream()
                        .filter(entry -> entry.getValue().calls() > 0)
                        .map(entry -> CommandSupport.pair(
                                entry.getKey(), histogram(entry.getValue().histogram())))
                        .toList()));
    }

    private static Reply histogram(CommandLatencies times) {
        return new Reply.Pairs(List.of(
                CommandSupport.pair("calls", Reply.number(times.calls())),
                CommandSupport.pair(
                        "histogram_usec",
                        new Reply.Pairs(times.cumulative().entrySet().stream()
                                .map(entry -> Map.entry(Reply.number(entry.getKey()), Reply.number(entry.getValue())))
                                .toList()))));
    }
}
