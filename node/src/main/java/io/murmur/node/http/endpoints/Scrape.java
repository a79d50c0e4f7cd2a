package io.murmur.node.http.endpoints;

import io.murmur.node.http.Response;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.SummarySnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Collects the values of one scrape as snapshots of the Prometheus client library, which writes the text format. Names
 * are given as they are exposed, including {@code _total} and {@code _info}. A metric without samples is omitted. Not
 * thread-safe.
 */
final class Scrape {

    private final MetricSnapshots.Builder metrics = MetricSnapshots.builder();

    void counter(String name, String help, Number value) {
        metrics.metricSnapshot(CounterSnapshot.builder()
                .name(name)
                .help(help)
                .dataPoint(counterPoint(Labels.EMPTY, value.doubleValue()))
                .build());
    }

    /**
     * Creates a counter sample. Replaces a negative value with 0, because the Prometheus library would reject it and
     * fail the whole scrape.
     */
    private static CounterDataPointSnapshot counterPoint(Labels labels, double value) {
        return CounterDataPointSnapshot.builder()
                .labels(labels)
                .value(Math.max(0, value))
                .build();
    }

    /** Returns a writer of metrics that have one sample for each source, whose key is the value of {@code label}. */
    <T> Labelled<T> by(String label, Map<String, T> sources) {
        return new Labelled<>(this, label, sources);
    }

    /** Writes metrics that share a label and its values. */
    record Labelled<T>(Scrape scrape, String label, Map<String, T> sources) {

        void counter(String name, String help, ToDoubleFunction<T> value) {
            CounterSnapshot.Builder counter =
                    CounterSnapshot.builder().name(name).help(help);
            values(value).forEach((labels, sample) -> counter.dataPoint(counterPoint(labels, sample)));
            scrape.metrics.metricSnapshot(counter.build());
        }

        void gauge(String name, String help, ToDoubleFunction<T> value) {
            scrape.gauge(name, help, values(value));
        }

        /** Adds a summary without quantiles. */
        void summary(String name, String help, ToDoubleFunction<T> sum, ToLongFunction<T> count) {
            SummarySnapshot.Builder summary =
                    SummarySnapshot.builder().name(name).help(help);
            sources.forEach((key, source) -> summary.dataPoint(SummaryDataPointSnapshot.builder()
                    .labels(Labels.of(label, key))
                    .sum(sum.applyAsDouble(source))
                    .count(count.applyAsLong(source))
                    .build()));
            scrape.metrics.metricSnapshot(summary.build());
        }

        private Map<Labels, Double> values(ToDoubleFunction<T> value) {
            Map<Labels, Double> values = new HashMap<>();
            sources.forEach((key, source) -> values.put(Labels.of(label, key), value.applyAsDouble(source)));
            return values;
        }
    }

    void gauge(String name, String help, Number value) {
        gauge(name, help, Map.of(Labels.EMPTY, value.doubleValue()));
    }

    /** Adds a gauge with one sample for each set of labels. */
    void gauge(String name, String help, Map<Labels, Double> values) {
        GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
        values.forEach((labels, value) -> gauge.dataPoint(new GaugeDataPointSnapshot(value, labels, null)));
        metrics.metricSnapshot(gauge.build());
    }

    /** Adds a metric that is always 1 and carries its information in labels. */
    void info(String name, String help, Labels labels) {
        metrics.metricSnapshot(InfoSnapshot.builder()
                .name(name)
                .help(help)
                .dataPoint(new InfoDataPointSnapshot(labels))
                .build());
    }

    /** Adds a histogram whose samples were created by {@link #durations}. */
    void histogram(String name, String help, List<HistogramDataPointSnapshot> samples) {
        HistogramSnapshot.Builder histogram =
                HistogramSnapshot.builder().name(name).help(help);
        samples.forEach(histogram::dataPoint);
        metrics.metricSnapshot(histogram.build());
    }

    /**
     * Converts a histogram of durations to seconds.
     *
     * @param boundsMicros the upper bounds of all buckets except the last, which is unbounded
     * @param buckets the count of each bucket, not cumulative
     */
    static HistogramDataPointSnapshot durations(Labels labels, long[] boundsMicros, long[] buckets, long sumNanos) {
        double[] bounds = new double[buckets.length];
        Arrays.setAll(bounds, i -> i < boundsMicros.length ? boundsMicros[i] / 1e6 : Double.POSITIVE_INFINITY);
        return HistogramDataPointSnapshot.builder()
                .labels(labels)
                .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds, buckets))
                .sum(sumNanos / 1e9)
                .build();
    }

    /** Renders the metrics in the Prometheus text format 0.0.4. */
    Response render() {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try {
            PrometheusTextFormatWriter.create().write(text, metrics.build());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Response.bytes(PrometheusTextFormatWriter.CONTENT_TYPE, text.toByteArray());
    }
}
