package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that the parser used to validate {@code /metrics} in other tests rejects malformed input. */
class PrometheusReaderTest {

    private static String counter(String name) {
        return "# HELP " + name + " Things.;# TYPE " + name + " counter;";
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a_total 1; | without TYPE",
                "# HELP a_total Things.;a_total 1; | without TYPE",
                "# TYPE a_total counter;a_total 1; | follow HELP",
                "# HELP a_total Things.;# TYPE b_total counter; | follow HELP",
                "# HELP a_total;# TYPE a_total counter; | invalid comment",
                "COUNTER a_total 1;COUNTER a_total 1; | duplicate metric",
                "COUNTER a_total 1;a_total 2; | duplicate series",
                "COUNTER a_total 1;b_total 2; | another metric",
                "COUNTER a_total -1; | negative count",
                "COUNTER a_total x; | x",
                "COUNTER a_total NaN; | not a number",
                "COUNTER a_total{x=1} 1; | malformed sample",
                "COUNTER a_total{x=\"1\",} 1; | malformed sample",
                "COUNTER a_total  1; | malformed sample",
                "COUNTER a_total 1 | final newline",
                "# HELP a Things.;# TYPE a counter; | end in _total",
                "# HELP a_total Things.;# TYPE a_total gauge; | end in _total",
                "# HELP a_millis Things.;# TYPE a_millis gauge; | base units",
                "# HELP a_bytes_used Things.;# TYPE a_bytes_used gauge; | comes last",
                "# HELP a Things.;# TYPE a histogram; | no unit",
                "HISTOGRAM a_seconds_bucket{le=\"1\"} 1;a_seconds_sum 1; | missing +Inf bucket",
                "HISTOGRAM a_seconds_bucket{le=\"2\"} 1;a_seconds_bucket{le=\"1\"} 1; | in order",
                "HISTOGRAM a_seconds_bucket{le=\"1\"} 2;a_seconds_bucket{le=\"+Inf\"} 1; | cumulative",
                "HISTOGRAM a_seconds_bucket{le=\"+Inf\"} 2;a_seconds_sum 1;a_seconds_count 1; | count differs",
            })
    void rejectsMalformedInput(String page, String reason) {
        String text = page.replace("COUNTER ", counter("a_total"))
                .replace("HISTOGRAM ", "# HELP a_seconds Durations.;# TYPE a_seconds histogram;")
                .replace(";", "\n");

        assertThatThrownBy(() -> PrometheusReader.read(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }
}
