package io.murmur.migration.reverse;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MasterIdentityTest {
    @ParameterizedTest
    @CsvSource({
        "same:0:5:70, false",
        "same:0:6:70, true",
        "same:0:6:99, false",
        "same:0:0:70, false",
        "restarted:0:0:0, false",
        "restarted:0:1:0, true",
        "promoted:1:9:-1, false"
    })
    void noticesWritesOfApplications(String now, boolean expected) {
        MasterIdentity master = MasterIdentity.parse(now);
        assertThat(master.hasApplicationWritesSince(Set.of(MasterIdentity.parse("same:0:5:70"))))
                .isEqualTo(expected);
        assertThat(master.hasApplicationWritesSince(Set.of())).isFalse();
    }
}
