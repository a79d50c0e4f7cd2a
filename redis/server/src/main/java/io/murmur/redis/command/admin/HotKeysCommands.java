package io.murmur.redis.command.admin;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.model.Slots;
import io.murmur.model.sketch.TopKeys;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.monitor.HotKeys;
import io.murmur.redis.monitor.HotKeys.ProfileOptions;
import io.murmur.redis.monitor.HotKeys.Report;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements HOTKEYS (Redis 8.6), which finds the keys that account for the most time and traffic on this node. */
public final class HotKeysCommands implements CommandGroup {

    private static final int DEFAULT_COUNT = 10;

    private final Supplier<Statistics> statistics;

    /** Creates the commands. The supplier is not called until a command runs. */
    public HotKeysCommands(Supplier<Statistics> statistics) {
        this.statistics = statistics;
    }

    private HotKeys hotKeys() {
        return statistics.get().observer().hotKeys();
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("hotkeys|start", this::start);
        handlers.add("hotkeys|stop", this::stop);
        handlers.add("hotkeys|get", this::get);
        handlers.add("hotkeys|reset", this::reset);
    }

    // ---- START

    private void start(CommandCall call) {
        if (!hotKeys().start(() -> new Options(call.request()).read())) {
            throw new CommandException("ERR hotkey tracking session already in progress");
        }
        call.reply(Reply.OK);
    }

    /** Parses the options of HOTKEYS START. */
    private static final class Options {

        private final CommandRequest request;
        private int index = 2;
        private boolean byTime;
        private boolean byBytes;
        private int count = DEFAULT_COUNT;
        private long seconds;
        private int sample = 1;
        private @Nullable BitSet slots;

        Options(CommandRequest request) {
            this.request = request;
        }

        ProfileOptions read() {
            check(request.size() >= 4 && request.is(2, "METRICS"), "ERR METRICS parameter is required");
            readMetrics((int) number(3, 1, 2, "ERR METRICS count must be > 0 and <= 2"));
            while (index < request.size()) {
                boolean hasValue = index + 1 < request.size();
                if (hasValue && request.is(index, "COUNT")) {
                    count = (int) number(index + 1, 1, 64, "ERR COUNT must be between 1 and 64");
                } else if (hasValue && request.is(index, "DURATION")) {
                    seconds = number(index + 1, 0, 1_000_000, "ERR DURATION must be between 0 and 1000000");
                } else if (hasValue && request.is(index, "SAMPLE")) {
                    sample = (int) number(index + 1, 1, Integer.MAX_VALUE, "ERR SAMPLE ratio must be positive");
                } else if (hasValue && request.is(index, "SLOTS")) {
                    readSlots();
                } else {
                    throw new CommandException("ERR syntax error");
                }
                index += 2;
            }
            return new ProfileOptions(byTime, byBytes, count, TimeUnit.SECONDS.toMillis(seconds), sample, slots);
        }

        private long number(int at, long min, long max, String error) {
            long number = CommandRequest.integer(request.argument(at), error);
            check(number >= min && number <= max, error);
            return number;
        }

        private void readMetrics(int metrics) {
            index = 4 + metrics;
            check(index <= request.size(), "ERR METRICS count does not match number of metric types provided");
            for (int at = 4; at < index; at++) {
                boolean isTime = request.is(at, "CPU");
                boolean isBytes = request.is(at, "NET");
                if ((isTime && byTime) || (isBytes && byBytes)) {
                    throw new CommandException("ERR METRICS " + (isTime ? "CPU" : "NET") + " defined more than once!");
                }
                byTime |= isTime;
                byBytes |= isBytes;
            }
            if (!byTime && !byBytes) {
                throw new CommandException("ERR METRICS no valid metrics passed. Supported: CPU|NET");
            }
        }

        private void readSlots() {
            if (slots != null) {
                throw new CommandException("ERR SLOTS parameter already specified");
            }
            int slotCount =
                    (int) number(index + 1, 1, Slots.COUNT, "ERR SLOTS count must be between 1 and " + Slots.COUNT);
            check(index + 1 + slotCount < request.size(), "ERR not enough slot numbers provided");
            BitSet all = new BitSet();
            for (int at = index + 2; at < index + 2 + slotCount; at++) {
                int slot = (int) number(at, 0, Slots.COUNT - 1, "ERR Invalid or out of range slot");
                check(!all.get(slot), "ERR duplicate slot number");
                all.set(slot);
            }
            slots = all;
            index += slotCount;
        }
    }

    // ---- STOP, RESET and GET

    private void stop(CommandCall call) {
        call.reply(hotKeys().stop() ? Reply.OK : Reply.NIL);
    }

    private void reset(CommandCall call) {
        check(hotKeys().reset(), "ERR hotkey tracking session in progress, stop tracking first");
        call.reply(Reply.OK);
    }

    private void get(CommandCall call) {
        Report report = hotKeys().report();
        call.reply(report == null ? Reply.NIL : Reply.array(new Reply.Pairs(lines(report))));
    }

    private static List<Map.Entry<Reply, Reply>> lines(Report report) {
        ProfileOptions options = report.options();
        boolean areSampled = options.slots() != null && options.sample() > 1;
        List<Map.Entry<Reply, Reply>> lines = new ArrayList<>();
        add(lines, "tracking-active", report.isActive() ? 1 : 0);
        add(lines, "sample-ratio", options.sample());
        lines.add(CommandSupport.pair("selected-slots", ranges(options.slots())));
        if (areSampled) {
            add(
                    lines,
                    "sampled-commands-selected-slots-us",
                    micros(report.sampled().nanos()));
        }
        if (options.slots() != null) {
            add(
                    lines,
                    "all-commands-selected-slots-us",
                    micros(report.selected().nanos()));
        }
        add(lines, "all-commands-all-slots-us", micros(report.all().nanos()));
        if (areSampled) {
            add(
                    lines,
                    "net-bytes-sampled-commands-selected-slots",
                    report.sampled().bytes());
        }
        if (options.slots() != null) {
            add(
                    lines,
                    "net-bytes-all-commands-selected-slots",
                    report.selected().bytes());
        }
        add(lines, "net-bytes-all-commands-all-slots", report.all().bytes());
        add(lines, "collection-start-time-unix-ms", report.startMillis());
        add(lines, "collection-duration-ms", report.durationMillis());
        if (options.byTime()) {
            // The JVM does not report user and system CPU time separately.
            add(lines, "total-cpu-time-user-ms", report.processMillis());
            add(lines, "total-cpu-time-sys-ms", 0);
        }
        if (options.byBytes()) {
            add(lines, "total-net-bytes", report.sampled().bytes() * options.sample());
        }
        if (options.byTime()) {
            lines.add(CommandSupport.pair(
                    "by-cpu-time-us", keys(report.byTime(), nanos -> micros(nanos * options.sample()))));
        }
        if (options.byBytes()) {
            lines.add(CommandSupport.pair("by-net-bytes", keys(report.byBytes(), bytes -> bytes * options.sample())));
        }
        return lines;
    }

    private static void add(List<Map.Entry<Reply, Reply>> lines, String name, long number) {
        lines.add(CommandSupport.pair(name, Reply.number(number)));
    }

    private static long micros(long nanos) {
        return TimeUnit.NANOSECONDS.toMicros(nanos);
    }

    /** Formats the selected slots as ranges. Null means all slots, because every node serves every slot. */
    private static Reply ranges(@Nullable BitSet slots) {
        BitSet all = new BitSet();
        all.set(0, Slots.COUNT);
        BitSet shown = slots == null ? all : slots;
        List<Reply> ranges = new ArrayList<>();
        for (int from = shown.nextSetBit(0); from >= 0; from = shown.nextSetBit(shown.nextClearBit(from))) {
            int to = shown.nextClearBit(from) - 1;
            ranges.add(new Reply.Array(
                    from == to ? List.of(Reply.number(from)) : List.of(Reply.number(from), Reply.number(to))));
        }
        return new Reply.Array(ranges);
    }

    private static Reply keys(List<TopKeys.Sum> sums, LongUnaryOperator shown) {
        List<Reply> all = new ArrayList<>();
        for (TopKeys.Sum sum : sums) {
            all.add(new Reply.Bulk(sum.key()));
            all.add(Reply.number(shown.applyAsLong(sum.sum())));
        }
        return new Reply.Array(all);
    }
}
