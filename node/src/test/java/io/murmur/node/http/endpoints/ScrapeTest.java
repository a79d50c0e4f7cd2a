package io.murmur.node.http.endpoints;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.node.PrometheusReader;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Pins the names and types that the Prometheus library exposes, since it has its own rules for suffixes. */
class ScrapeTest {

    private final Scrape scrape = new Scrape();

    private String text() {
        return new String(scrape.render().body(), UTF_8);
    }

    @Test
    void exposesEachTypeUnderItsGivenName() {
        scrape.counter("a_total", "Things.", 7);
        scrape.gauge("b_bytes", "Bytes; a \\ and\na new line.", -1.5);
        scrape.histogram(
                "c_seconds",
                "Durations.",
                List.of(Scrape.durations(
                        Labels.of("operation", "get"),
                        new long[] {100, 2_500_000},
                        new long[] {1, 0, 2},
                        3_000_000_000L)));
        scrape.info("d_info", "Always 1.", Labels.of("z", "say \"x\"", "a", "b\\c"));
        scrape.by("gc", Map.of("young", 4L)).summary("e_seconds", "Durations.", count -> 0.25, count -> count);

        assertThat(PrometheusReader.read(text()))
                .isEqualTo(Map.ofEntries(
                        Map.entry("a_total", 7.0),
                        Map.entry("b_bytes", -1.5),
                        Map.entry("c_seconds_bucket{operation=\"get\",le=\"1.0E-4\"}", 1.0),
                        Map.entry("c_seconds_bucket{operation=\"get\",le=\"2.5\"}", 1.0),
                        Map.entry("c_seconds_bucket{operation=\"get\",le=\"+Inf\"}", 3.0),
                        Map.entry("c_seconds_sum{operation=\"get\"}", 3.0),
                        Map.entry("c_seconds_count{operation=\"get\"}", 3.0),
                        Map.entry("d_info{a=\"b\\\\c\",z=\"say \\\"x\\\"\"}", 1.0),
                        Map.entry("e_seconds_sum{gc=\"young\"}", 0.25),
                        Map.entry("e_seconds_count{gc=\"young\"}", 4.0)));
        assertThat(text())
                .contains(
                        "# HELP b_bytes Bytes; a \\\\ and\\na new line.\n",
                        "# TYPE a_total counter\n",
                        "# TYPE d_info gauge\n");
        assertThat(scrape.render().contentType()).isEqualTo("text/plain; version=0.0.4; charset=utf-8");
    }

    @Test
    void negativeCounterDoesNotFailTheScrape() {
        scrape.by("cache", Map.of("x", -1L, "y", 2L)).counter("a_total", "Things.", Long::doubleValue);

        assertThat(PrometheusReader.read(text()))
                .isEqualTo(Map.of("a_total{cache=\"x\"}", 0.0, "a_total{cache=\"y\"}", 2.0));
    }

    @Test
    void omitsMetricsWithoutSamples() {
        scrape.by("cache", Map.<String, Long>of()).counter("a_total", "Things.", Long::doubleValue);
        scrape.by("cache", Map.<String, Long>of()).gauge("b", "Things.", Long::doubleValue);

        assertThat(text()).isEmpty();
    }
}
