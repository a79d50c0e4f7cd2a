package io.murmur.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RingRefreshTest {

    private final RingRefresh refresh = new RingRefresh();

    private List<Integer> dueSeconds(int missing, int from, int to) {
        return IntStream.range(from, to)
                .filter(second -> refresh.isDue(missing, TimeUnit.SECONDS.toNanos(second)))
                .boxed()
                .toList();
    }

    @Test
    void backsOffUntilAnotherMemberIsLost() {
        assertThat(dueSeconds(1, 0, 50)).containsExactly(1, 3, 7, 15, 31, 47);
        assertThat(dueSeconds(2, 50, 55)).containsExactly(51, 53);
        assertThat(dueSeconds(0, 55, 100)).isEmpty();
    }
}
