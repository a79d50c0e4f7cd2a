package io.murmur.node;

import org.junit.jupiter.api.Tag;

/** Repeats {@link DataSurveyTest} with so many keys that each partition takes several steps of a scan. */
@Tag("soak")
class DataSurveySoakTest extends DataSurveyTest {

    @Override
    int userCount() {
        return 30_000;
    }
}
