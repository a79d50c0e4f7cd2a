package io.murmur.peer.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.Failure;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FailureTest {

    @Test
    void unavailableNamesBothRemedies() {
        assertThat(new Failure.Unavailable(3, 4).message())
                .contains("needs 4 replicas", "use a lower level", "restore the nodes");
    }

    @Test
    void unavailableNodeSuggestsAnotherNodeInsteadOfALevel() {
        assertThat(Failure.Unavailable.NODE.message()).endsWith("try another node");
    }

    @Test
    void timeoutCountsRepliesOnlyIfTheyWereMissing() {
        assertThat(new Failure.Timeout(1, 2, Failure.Effect.NONE).message())
                .isEqualTo("timeout: the request needed replies from 2 replicas and got 1");
        assertThat(List.of(
                        new Failure.Timeout(2, 2, Failure.Effect.NONE),
                        new Failure.Timeout(0, 0, Failure.Effect.NONE),
                        Failure.Timeout.notStarted(2),
                        Failure.Timeout.of(Failure.Timeout.Cause.LOCKS)))
                .extracting(Failure::message)
                .doesNotHaveDuplicates()
                .noneMatch(message -> message.matches(".*\\d.*"));
    }

    @Test
    void namesListCoversEveryFailureType() {
        List<String> names = Messages.kinds(Failure.class).stream()
                .map(kind -> Messages.sample(kind, new Random(1)).name())
                .toList();

        assertThat(names)
                .filteredOn(name -> !name.equals("superseded"))
                .containsExactlyInAnyOrderElementsOf(Failure.NAMES);
    }
}
