package io.murmur.protocol.pubsub;

import static io.murmur.protocol.pubsub.PublisherSequences.Arrival.AFTER_GAP;
import static io.murmur.protocol.pubsub.PublisherSequences.Arrival.DUPLICATE;
import static io.murmur.protocol.pubsub.PublisherSequences.Arrival.LATE;
import static io.murmur.protocol.pubsub.PublisherSequences.Arrival.NEXT;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PublisherSequencesTest {

    private final PublisherSequences sequences = new PublisherSequences();

    @Test
    void onlyAMessageThatCertainlyArrivedIsADuplicate() {
        assertThat(Stream.of(5, 6, 5, 6, 4, 8, 7, 9, 8).map(number -> sequences.record(new MessageOrigin(1, number))))
                .containsExactly(NEXT, NEXT, DUPLICATE, DUPLICATE, LATE, AFTER_GAP, LATE, NEXT, DUPLICATE);
    }

    @Test
    void forgetsTheLeastRecentlyActivePublisher() {
        for (int publisher = 1; publisher <= PublisherSequences.MAX_PUBLISHERS; publisher++) {
            sequences.record(new MessageOrigin(publisher, 0));
        }
        sequences.record(new MessageOrigin(1, 1));
        sequences.record(new MessageOrigin(0, 0));

        assertThat(sequences.record(new MessageOrigin(1, 0))).isEqualTo(DUPLICATE);
        assertThat(sequences.record(new MessageOrigin(2, 0))).isEqualTo(NEXT);
    }
}
