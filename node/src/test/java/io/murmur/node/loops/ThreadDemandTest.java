package io.murmur.node.loops;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ThreadDemandTest {
    private final ThreadDemand demand = new ThreadDemand(2, 7);

    /** Returns the decisions for ten intervals of an even load. */
    private List<Integer> decide(int threads, double total) {
        return IntStream.range(0, 10)
                .mapToObj(_ -> demand.next(threads, total / threads, total))
                .toList();
    }

    @Test
    void doublesAsSoonAsOneThreadIsBusy() {
        assertThat(demand.next(2, 0.8, 0.9)).isEqualTo(4);
        assertThat(demand.next(4, 0.8, 0.9)).isEqualTo(7);
        assertThat(demand.next(7, 1, 7)).isEqualTo(7);
    }

    @Test
    void halvesAfterAQuietSecondDownToTheMinimum() {
        assertThat(decide(7, 1)).containsExactly(7, 7, 7, 7, 7, 7, 7, 7, 7, 4);
        assertThat(decide(4, 1)).containsExactly(4, 4, 4, 4, 4, 4, 4, 4, 4, 2);
        assertThat(decide(2, 0)).containsOnly(2);
    }

    @Test
    void keepsThreadsWhoseLoadWouldMakeFewerBusy() {
        assertThat(decide(4, 1.5)).containsOnly(4);
    }

    @Test
    void burstRestartsTheQuietTime() {
        for (int burst = 0; burst < 3; burst++) {
            for (int interval = 0; interval < 9; interval++) {
                assertThat(demand.next(7, 0, 0)).isEqualTo(7);
            }
            assertThat(demand.next(7, 0.9, 0.9)).isEqualTo(7);
        }
    }
}
