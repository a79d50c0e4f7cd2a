package io.murmur.cluster.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.Failure;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailureTest {

    @Test
    void unavailableNamesBothRemedies() {
        assertThat(new Failure.Unavailable(3, 4).message())
                .contains("needs 4 replicas", "use a lower level", "restore the nodes");
    }

    @Test
    void namesListCoversEveryFailureType() {
        List<String> names = Messages.failuresByKind().values().stream()
                .map(failures -> failures.sample().name())
                .toList();

        assertThat(names).hasSize(Failure.class.getPermittedSubclasses().length);
        assertThat(Failure.NAMES).containsExactlyInAnyOrderElementsOf(names);
    }
}
