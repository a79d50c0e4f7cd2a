package io.murmur.node;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the Prometheus text format 0.0.4 and enforces the metric naming conventions. Stricter than Prometheus. */
public final class PrometheusReader {

    private static final Pattern HELP = Pattern.compile("# HELP ([a-z][a-z0-9_]*) (\\S.*\\.)");
    private static final Pattern TYPE = Pattern.compile("# TYPE ([a-z][a-z0-9_]*) (counter|gauge|histogram|summary)");
    private static final String LABEL = "[a-z][a-z0-9_]*=\"(?:[^\"\\\\]|\\\\[\\\\n\"])*\"";
    private static final Pattern SAMPLE =
            Pattern.compile("([a-z][a-z0-9_]*)(?:\\{(" + LABEL + "(?:," + LABEL + ")*)})? (\\S+)");
    private static final Pattern BOUND = Pattern.compile("(?:^|,)le=\"([^\"]+)\"");

    /** Matches units that are abbreviated or are not base units. */
    private static final Pattern WRONG_UNIT =
            Pattern.compile("_(milliseconds|millis|ms|microseconds|micros|us|nanoseconds|nanos|ns|minutes|"
                    + "hours|days|sec|secs|kilobytes|kb|kib|megabytes|mb|mib|percent)(_|$)");

    private static final Pattern BASE_UNIT_NOT_LAST = Pattern.compile("_(seconds|bytes)_(?!total$)");

    private final Map<String, Double> series = new LinkedHashMap<>();
    private final Set<String> metrics = new HashSet<>();
    private String metric = "";
    private String type = "";
    private int samples;

    /** Upper bound of the previous bucket in the current histogram series. */
    private double previousBound;

    private double previousCount;

    private PrometheusReader() {}

    /**
     * Returns the value of each series, keyed by name and labels.
     *
     * @throws IllegalArgumentException if a line is invalid; the message gives the line and the reason
     */
    public static Map<String, Double> read(String page) {
        PrometheusReader text = new PrometheusReader();
        require(page.endsWith("\n"), "missing final newline");
        List<String> lines = page.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            try {
                text.line(lines.get(i));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("line " + (i + 1) + ": " + e.getMessage() + ": " + lines.get(i), e);
            }
        }
        return text.series;
    }

    private static double number(String text) {
        return text.equals("+Inf") ? Double.POSITIVE_INFINITY : Double.parseDouble(text);
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }

    private void line(String line) {
        Matcher help = HELP.matcher(line);
        Matcher declared = TYPE.matcher(line);
        if (help.matches()) {
            require(metrics.add(help.group(1)), "duplicate metric");
            metric = help.group(1);
            type = "";
            samples = 0;
        } else if (declared.matches()) {
            require(declared.group(1).equals(metric) && type.isEmpty() && samples == 0, "TYPE must follow HELP");
            type = declared.group(2);
            validateName();
        } else {
            require(!line.startsWith("#"), "invalid comment: expected TYPE, or HELP with a sentence");
            sample(line);
        }
    }

    private void validateName() {
        require(metric.endsWith("_total") == type.equals("counter"), "counters, and nothing else, end in _total");
        require(!metric.matches(".*_(bucket|sum|count|info_total)"), "reserved suffix");
        require(!metric.contains("_" + type), "the name must not contain the type");
        require(!WRONG_UNIT.matcher(metric).find(), "not in base units");
        require(!BASE_UNIT_NOT_LAST.matcher(metric).find() || metric.matches(".*_bytes_per_.*"), "the unit comes last");
        require(
                !(type.equals("histogram") || type.equals("summary")) || metric.matches(".*_(seconds|bytes)"),
                "it has no unit");
    }

    private void sample(String line) {
        Matcher sample = SAMPLE.matcher(line);
        require(sample.matches(), "malformed sample");
        require(!type.isEmpty(), "a sample without TYPE");
        samples++;
        String name = sample.group(1);
        String labels = sample.group(2) == null ? "" : sample.group(2);
        double value = number(sample.group(3));
        require(!Double.isNaN(value), "not a number");
        require(type.equals("gauge") || value >= 0, "negative count");
        require(series.put(labels.isEmpty() ? name : name + "{" + labels + "}", value) == null, "duplicate series");
        switch (type) {
            case "histogram" -> validateHistogramSample(name, labels, value);
            case "summary" -> require(name.equals(metric + "_sum") || name.equals(metric + "_count"), "wrong name");
            default -> require(name.equals(metric), "a sample of another metric");
        }
    }

    private void validateHistogramSample(String name, String labels, double value) {
        Matcher bound = BOUND.matcher(labels);
        if (name.equals(metric + "_bucket")) {
            require(bound.find(), "a bucket without a bound");
            double le = number(bound.group(1));
            boolean isFirst = previousBound == 0;
            require(isFirst || (le > previousBound && value >= previousCount), "buckets are cumulative, and in order");
            previousBound = le;
            previousCount = value;
        } else {
            require(name.equals(metric + "_sum") || name.equals(metric + "_count"), "wrong name");
            require(Double.isInfinite(previousBound), "missing +Inf bucket");
            if (name.equals(metric + "_count")) {
                require(value == previousCount, "count differs from the +Inf bucket");
            }
            // The sum and the count may come in either order; the second ends the series.
            String other = metric + (name.endsWith("_sum") ? "_count" : "_sum");
            if (series.containsKey(labels.isEmpty() ? other : other + "{" + labels + "}")) {
                previousBound = 0;
            }
        }
    }
}
