package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the reader which other tests use to validate {@code /metrics} rejects malformed pages. */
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
                "# TYPE a_total counter;a_total 1; | behind HELP",
                "# HELP a_total Things.;# TYPE b_total counter; | behind HELP",
                "# HELP a_total;# TYPE a_total counter; | no comments",
                "COUNTER a_total 1;COUNTER a_total 1; | a second time",
                "COUNTER a_total 1;a_total 2; | a series twice",
                "COUNTER a_total 1;b_total 2; | another metric",
                "COUNTER a_total -1; | not negative",
                "COUNTER a_total x; | x",
                "COUNTER a_total NaN; | no number",
                "COUNTER a_total{x=1} 1; | no sample",
                "COUNTER a_total{x=\"1\",} 1; | no sample",
                "COUNTER a_total  1; | no sample",
                "COUNTER a_total 1 | has no end",
                "# HELP a Things.;# TYPE a counter; | end in _total",
                "# HELP a_total Things.;# TYPE a_total gauge; | end in _total",
                "# HELP a_millis Things.;# TYPE a_millis gauge; | base units",
                "# HELP a_bytes_used Things.;# TYPE a_bytes_used gauge; | comes last",
                "# HELP a Things.;# TYPE a histogram; | no unit",
                "HISTOGRAM a_seconds_bucket{le=\"1\"} 1;a_seconds_sum 1; | without a bound",
                "HISTOGRAM a_seconds_bucket{le=\"2\"} 1;a_seconds_bucket{le=\"1\"} 1; | in order",
                "HISTOGRAM a_seconds_bucket{le=\"1\"} 2;a_seconds_bucket{le=\"+Inf\"} 1; | cumulative",
                "HISTOGRAM a_seconds_bucket{le=\"+Inf\"} 2;a_seconds_sum 1;a_seconds_count 1; | as many",
            })
    void whatIsWrongIsRefused(String page, String why) {
        String text = page.replace("COUNTER ", counter("a_total"))
                .replace("HISTOGRAM ", "# HELP a_seconds Durations.;# TYPE a_seconds histogram;")
                .replace(";", "\n");

        assertThatThrownBy(() -> PrometheusReader.read(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }
}
