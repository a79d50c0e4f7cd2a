package io.murmur.scenarios.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MessageCheckTest {

    private static final String QUEUED = " > +OK +QUEUED +QUEUED +QUEUED *3 :0 ";

    /** Message 2 follows message 1 by commit order, and message 3 follows message 2 on its connection. */
    @ParameterizedTest
    @CsvSource({"true, 1 2 3, 0", "true, 2 1 3, 1", "true, 1 2, 1", "false, 2 1, 0", "false, 3 2, 1", "false, 1 1, 1"})
    void checksMessages(boolean isHealthy, String received, int violations) {
        MessageCheck check = new MessageCheck(isHealthy);
        Exchanges.parse(
                        "a 0 9 MULTI; APPEND x 1,; GET x; PUBLISH news 1,; EXEC" + QUEUED + "+1, :1",
                        "b 0 9 MULTI; APPEND x 2,; GET x; PUBLISH news 2,; EXEC" + QUEUED + "+1,2, :1",
                        "b 0 9 PUBLISH news 3, > :1")
                .forEach(check::add);
        check.addSubscriber("c");
        Stream.of(received.split(" ")).forEach(message -> check.addDelivery("c", "news", message + ","));
        assertThat(check.check()).hasSize(violations);
    }

    @ParameterizedTest
    @CsvSource({
        "set del set, set del set, 0",
        "set del set, set set del, 1",
        "set del del, set del del, 1",
        "del set, del set, 1"
    })
    void checksKeyspaceEvents(String first, String second, int violations) {
        MessageCheck check = new MessageCheck(true);
        Map.of("a", first, "b", second).forEach((subscriber, events) -> {
            check.addSubscriber(subscriber);
            Stream.of(events.split(" "))
                    .forEach(event -> check.addDelivery(subscriber, MessageCheck.EVENT_PREFIX + "x", event));
        });
        assertThat(check.check()).hasSize(violations);
    }
}
