package io.murmur.redis.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class CommandTimesTest {
    @Test
    void lateCommandKeepsItsMillisecondUntilThatIsUsedUp() {
        CommandTimes times = new CommandTimes();
        assertThat(LongStream.of(7, 9, 7, 7, 8, 7, 7).map(millis -> times.next(millis, 998)))
                .containsExactly(7998L, 9998L, 7999L, 8000L, 8998L, 8999L, 9999L);
    }
}
