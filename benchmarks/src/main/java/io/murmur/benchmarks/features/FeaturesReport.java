package io.murmur.benchmarks.features;

import com.google.common.collect.Iterables;
import com.google.common.collect.Streams;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.Results;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Formats one table of all lines, and then the worst ratios to a peer. */
final class FeaturesReport {
    private static final int WORST_ROWS = 25;
    private static final List<String> PEERS = List.of(Contender.VALKEY, Contender.HAZELCAST);

    /** How many times as many calls per second a peer has completed as the current build. */
    private record Ratio(Line line, String peer, double times) {}

    private final Results page;
    private final List<String> servers;

    /** Creates a report whose first server is the current build. */
    FeaturesReport(Results page, List<String> servers) {
        this.page = page;
        this.servers = List.copyOf(servers);
    }

    void add(List<Line> lines) {
        List<String> columns = new ArrayList<>(List.of("row", "one call", "size"));
        servers.forEach(server -> columns.add(server + ", calls/s"));
        servers.stream().skip(1).forEach(server -> columns.add(server + " / " + Build.CURRENT));
        servers.forEach(server -> columns.add(server + ", CPU µs"));
        page.header(columns.toArray(String[]::new));
        lines.forEach(this::add);
        addWorstRatios(lines);
    }

    private void add(Line line) {
        Map<String, Sample> medians = line.medians();
        List<String> cells =
                new ArrayList<>(List.of(line.row().name(), line.row().title(), sizeOf(line)));
        for (String server : servers) {
            Sample sample = medians.get(server);
            String none = line.failures().containsKey(server) ? "**failed**" : "";
            cells.add(sample == null ? none : rounded(sample.callsPerSecond()));
        }
        for (String server : servers.subList(1, servers.size())) {
            cells.add(ratio(line, server).map(ratio -> rounded(ratio.times())).orElse(""));
        }
        for (String server : servers) {
            Sample sample = medians.get(server);
            cells.add(sample == null || sample.cpuMicros() == 0 ? "" : rounded(sample.cpuMicros()));
        }
        page.row(cells.toArray());
        medians.forEach((server, sample) -> page.fact(sample.fields(line, server)));
    }

    private static Optional<Ratio> ratio(Line line, String server) {
        Sample own = line.medians().get(Build.CURRENT);
        Sample other = line.medians().get(server);
        return own == null || other == null
                ? Optional.empty()
                : Optional.of(new Ratio(line, server, other.callsPerSecond() / own.callsPerSecond()));
    }

    /** Lists each row once, with its worst size and peer. */
    private void addWorstRatios(List<Line> lines) {
        Set<String> listed = new HashSet<>();
        List<Ratio> worst = new ArrayList<>();
        lines.stream()
                .flatMap(line -> PEERS.stream().flatMap(peer -> ratio(line, peer).stream()))
                .sorted(Comparator.comparingDouble(Ratio::times).reversed())
                .forEachOrdered(ratio -> {
                    if (ratio.times() > 1 && listed.add(ratio.line().row().name())) {
                        worst.add(ratio);
                    }
                });
        if (!worst.isEmpty()) {
            page.header("worst rows", "size", "peer", "peer / " + Build.CURRENT, "range of the rounds");
        }
        for (Ratio ratio : Iterables.limit(worst, WORST_ROWS)) {
            page.row(ratio.line().row(), sizeOf(ratio.line()), ratio.peer(), rounded(ratio.times()), range(ratio));
        }
    }

    private static String range(Ratio ratio) {
        List<Double> rounds = Streams.zip(
                        ratio.line().turns(ratio.peer()).stream(),
                        ratio.line().turns(Build.CURRENT).stream(),
                        (peer, own) -> peer.callsPerSecond() / own.callsPerSecond())
                .sorted()
                .toList();
        return rounded(rounds.getFirst()) + " to " + rounded(rounds.getLast());
    }

    private static String sizeOf(Line line) {
        return line.row().hasSizes() ? line.size().name() : "";
    }

    /** Rounds to two significant digits, because short turns are not more precise. */
    private static String rounded(double number) {
        BigDecimal digits = new BigDecimal(number, new MathContext(2));
        int decimals = Math.max(0, 2 - digits.precision() + digits.scale());
        return String.format(Locale.ROOT, "%,." + decimals + "f", digits);
    }
}
