package io.murmur.redis.command.admin;

import io.murmur.model.Slots;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.monitor.HotKeys;
import io.murmur.redis.monitor.HotKeys.Found;
import io.murmur.redis.monitor.HotKeys.Wanted;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.monitor.TopKeys;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** HOTKEYS, as of Redis 8.6: the keys on which this node spends most time and most bytes. */
public final class HotKeysCommands implements CommandGroup {

    private static final int USUAL_COUNT = 10;

    private final Supplier<Statistics> statistics;

    /** @param statistics asked when a command comes */
    public HotKeysCommands(Supplier<Statistics> statistics) {
        this.statistics = statistics;
    }

    private HotKeys hotKeys() {
        return statistics.get().watch().hotKeys();
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SERVER;
    }

    @Override
    public List<Command> commands() {
        return List.of(Command.holding(
                "hotkeys",
                "8.6.0",
                "The keys on which this node spends most.",
                List.of(
                        of("start", -2, "Begins to search for them.", this::start),
                        of("stop", 2, "Ends the search.", this::stop),
                        of("get", 2, "What has been found.", this::get),
                        of("reset", 2, "Forgets what was found.", this::reset),
                        Command.help(
                                "hotkeys",
                                "8.6.0",
                                "START METRICS <count> [CPU] [NET] [COUNT <keys>] [DURATION <seconds>] [SAMPLE <ratio>] [SLOTS <count> <slot> ...]",
                                "    Search for the keys whose commands take most time (CPU) or most bytes (NET):",
                                "    10 keys, until STOP, and by all commands unless said otherwise.",
                                "STOP",
                                "    End the search.",
                                "GET",
                                "    Return what has been found so far.",
                                "RESET",
                                "    Forget what was found."))));
    }

    private static Command of(String name, int arity, String summary, Command.Handler handler) {
        return Command.plain("hotkeys|" + name, arity, "8.6.0", summary, handler)
                .with(Flag.ADMIN, Flag.NOSCRIPT);
    }

    // ---- START

    private void start(CommandCall call) {
        if (!hotKeys().start(() -> new Options(call.request()).read())) {
            throw new CommandRefusal("ERR hotkey tracking session already in progress");
        }
        call.answer(Reply.OK);
    }

    /** Words behind HOTKEYS START. */
    private static final class Options {

        private final CommandRequest request;
        private int place = 2;
        private boolean byTime;
        private boolean byBytes;
        private int count = USUAL_COUNT;
        private long seconds;
        private int sample = 1;
        private @Nullable BitSet slots;

        Options(CommandRequest request) {
            this.request = request;
        }

        Wanted read() {
            if (request.size() < 4 || !request.is(2, "METRICS")) {
                throw new CommandRefusal("ERR METRICS parameter is required");
            }
            readMetrics((int) number(3, 1, 2, "ERR METRICS count must be > 0 and <= 2"));
            while (place < request.size()) {
                boolean hasValue = place + 1 < request.size();
                if (hasValue && request.is(place, "COUNT")) {
                    count = (int) number(place + 1, 1, 64, "ERR COUNT must be between 1 and 64");
                } else if (hasValue && request.is(place, "DURATION")) {
                    seconds = number(place + 1, 0, 1_000_000, "ERR DURATION must be between 0 and 1000000");
                } else if (hasValue && request.is(place, "SAMPLE")) {
                    sample = (int) number(place + 1, 1, Integer.MAX_VALUE, "ERR SAMPLE ratio must be positive");
                } else if (hasValue && request.is(place, "SLOTS")) {
                    readSlots();
                } else {
                    throw new CommandRefusal("ERR syntax error");
                }
                place += 2;
            }
            return new Wanted(byTime, byBytes, count, TimeUnit.SECONDS.toMillis(seconds), sample, slots);
        }

        private long number(int at, long least, long most, String error) {
            long number = CommandRequest.integer(request.word(at), error);
            if (number < least || number > most) {
                throw new CommandRefusal(error);
            }
            return number;
        }

        private void readMetrics(int metrics) {
            place = 4 + metrics;
            if (place > request.size()) {
                throw new CommandRefusal("ERR METRICS count does not match number of metric types provided");
            }
            for (int at = 4; at < place; at++) {
                boolean isTime = request.is(at, "CPU");
                boolean isBytes = request.is(at, "NET");
                if ((isTime && byTime) || (isBytes && byBytes)) {
                    throw new CommandRefusal("ERR METRICS " + (isTime ? "CPU" : "NET") + " defined more than once!");
                }
                byTime |= isTime;
                byBytes |= isBytes;
            }
            if (!byTime && !byBytes) {
                throw new CommandRefusal("ERR METRICS no valid metrics passed. Supported: CPU|NET");
            }
        }

        private void readSlots() {
            if (slots != null) {
                throw new CommandRefusal("ERR SLOTS parameter already specified");
            }
            int named = (int) number(place + 1, 1, Slots.COUNT, "ERR SLOTS count must be between 1 and " + Slots.COUNT);
            if (place + 1 + named >= request.size()) {
                throw new CommandRefusal("ERR not enough slot numbers provided");
            }
            BitSet all = new BitSet();
            for (int at = place + 2; at < place + 2 + named; at++) {
                int slot = (int) number(at, 0, Slots.COUNT - 1, "ERR Invalid or out of range slot");
                if (all.get(slot)) {
                    throw new CommandRefusal("ERR duplicate slot number");
                }
                all.set(slot);
            }
            slots = all;
            place += named;
        }
    }

    // ---- the others

    private void stop(CommandCall call) {
        call.answer(hotKeys().stop() ? Reply.OK : Reply.NIL);
    }

    private void reset(CommandCall call) {
        if (!hotKeys().forget()) {
            throw new CommandRefusal("ERR hotkey tracking session in progress, stop tracking first");
        }
        call.answer(Reply.OK);
    }

    private void get(CommandCall call) {
        Found found = hotKeys().found();
        call.answer(found == null ? Reply.NIL : new Reply.Items(List.of(new Reply.Pairs(lines(found)))));
    }

    private static List<Map.Entry<Reply, Reply>> lines(Found found) {
        Wanted wanted = found.wanted();
        boolean areSampled = wanted.slots() != null && wanted.sample() > 1;
        List<Map.Entry<Reply, Reply>> lines = new ArrayList<>();
        add(lines, "tracking-active", found.isActive() ? 1 : 0);
        add(lines, "sample-ratio", wanted.sample());
        lines.add(ServerWords.pair("selected-slots", ranges(wanted.slots())));
        if (areSampled) {
            add(
                    lines,
                    "sampled-commands-selected-slots-us",
                    micros(found.sampled().nanos()));
        }
        if (wanted.slots() != null) {
            add(lines, "all-commands-selected-slots-us", micros(found.selected().nanos()));
        }
        add(lines, "all-commands-all-slots-us", micros(found.all().nanos()));
        if (areSampled) {
            add(
                    lines,
                    "net-bytes-sampled-commands-selected-slots",
                    found.sampled().bytes());
        }
        if (wanted.slots() != null) {
            add(lines, "net-bytes-all-commands-selected-slots", found.selected().bytes());
        }
        add(lines, "net-bytes-all-commands-all-slots", found.all().bytes());
        add(lines, "collection-start-time-unix-ms", found.startMillis());
        add(lines, "collection-duration-ms", found.durationMillis());
        if (wanted.byTime()) {
            // The JVM does not tell them apart.
            add(lines, "total-cpu-time-user-ms", found.processMillis());
            add(lines, "total-cpu-time-sys-ms", 0);
        }
        if (wanted.byBytes()) {
            add(lines, "total-net-bytes", found.sampled().bytes() * wanted.sample());
        }
        if (wanted.byTime()) {
            lines.add(ServerWords.pair(
                    "by-cpu-time-us", keys(found.byTime(), nanos -> micros(nanos * wanted.sample()))));
        }
        if (wanted.byBytes()) {
            lines.add(ServerWords.pair("by-net-bytes", keys(found.byBytes(), bytes -> bytes * wanted.sample())));
        }
        return lines;
    }

    private static void add(List<Map.Entry<Reply, Reply>> lines, String name, long number) {
        lines.add(ServerWords.pair(name, Reply.number(number)));
    }

    private static long micros(long nanos) {
        return TimeUnit.NANOSECONDS.toMicros(nanos);
    }

    /** Every node serves all slots. */
    private static Reply ranges(@Nullable BitSet slots) {
        BitSet all = new BitSet();
        all.set(0, Slots.COUNT);
        BitSet shown = slots == null ? all : slots;
        List<Reply> ranges = new ArrayList<>();
        for (int from = shown.nextSetBit(0); from >= 0; from = shown.nextSetBit(shown.nextClearBit(from))) {
            int to = shown.nextClearBit(from) - 1;
            ranges.add(new Reply.Items(
                    from == to ? List.of(Reply.number(from)) : List.of(Reply.number(from), Reply.number(to))));
        }
        return new Reply.Items(ranges);
    }

    private static Reply keys(List<TopKeys.Sum> sums, LongUnaryOperator shown) {
        List<Reply> all = new ArrayList<>();
        for (TopKeys.Sum sum : sums) {
            all.add(new Reply.Bulk(sum.key()));
            all.add(Reply.number(shown.applyAsLong(sum.sum())));
        }
        return new Reply.Items(all);
    }
}
