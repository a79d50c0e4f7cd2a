package io.murmur.scenarios.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.Violation;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RedisHistoryTest {

    private static final List<String> KEYS = List.of("x", "y", "{x}2");

    @Test
    void slotOrderAppliesOnlyWithinASlot() {
        assertThat(overtaking("a", "y")).contains("in their lane");
        assertThat(overtaking("slot", "{x}2")).contains("in their lane");
        assertThat(overtaking("slot", "y")).isEmpty();
    }

    private static String overtaking(String connection, String flag) {
        return check(
                true,
                connection + " 0 9 SET x 1, > +OK",
                connection + " 0 9 SET " + flag + " 2, > +OK",
                "b 1 2 MGET x " + flag + " > *2 $-1 +2,");
    }

    @Test
    void crashLeavesAPrefix() {
        assertThat(check(false, "a 0 1 SET x 1,", "a 0 1 SET y 2,", "b 2 3 MGET x y > *2 +1, $-1"))
                .isEmpty();
        assertThat(check(false, "a 0 1 SET x 1,", "a 0 1 SET y 2,", "b 2 3 MGET x y > *2 $-1 +2,"))
                .contains("in their lane");
    }

    @Test
    void errorStatesWhetherAWriteMayTakeEffect() {
        assertThat(check(false, "a 0 1 SET x 1, > -TIMEOUT_the_outcome_is_unknown", "b 2 3 GET x > +1,"))
                .isEmpty();
        assertThat(check(false, "a 0 1 SET x 1, > -TIMEOUT_no_effect", "b 2 3 GET x > +1,"))
                .contains("G1A");
    }

    @Test
    void rejectsErrorsThatNoFaultExplains() {
        assertThat(check(false, "a 0 1 GET x > -ERR_internal_error")).contains("only faults");
        assertThat(check(true, "a 0 1 GET x > -TIMEOUT_no_effect")).contains("only faults");
    }

    @Test
    void watchedValueIsCurrentAtTheCommit() {
        String watching = "a 0 9 WATCH x; GET x; MULTI; APPEND x 1,; EXEC > +OK $-1 +OK +QUEUED ";
        assertThat(check(true, watching + "*1 :4", "b 0 9 APPEND x 2, > :2", "b 10 11 GET x > +2,1,"))
                .contains("INCOMPATIBLE_ORDER");
        assertThat(check(true, watching + "*-1", "a 0 9 SET y 2, > +OK")).isEmpty();
    }

    @Test
    void clearIsAtomicWithoutFaults() {
        String[] halfCleared = {"a 0 1 MSET x 1, y 2, > +OK", "a 2 9 FLUSHDB > +OK", "b 3 4 MGET x y > *2 $-1 +2,"};
        assertThat(check(true, halfCleared)).contains("G_SINGLE");
        assertThat(check(false, halfCleared)).isEmpty();
    }

    @Test
    void elementIsPoppedOnce() {
        String push = "a 0 1 RPUSH queue 1, > :1";
        String pop = " 0 9 BLPOP queue 1 > *2 +queue +1,";
        assertThat(check(false, push, "b" + pop)).isEmpty();
        assertThat(check(false, push, "b" + pop, "c" + pop)).contains("INCOMPATIBLE_ORDER");
        assertThat(check(false, push, "b 2 3 LRANGE queue 0 -1 > *0")).contains("loses no element");
        assertThat(check(false, push, "c 0 1 BLPOP queue 1", "b 2 3 LRANGE queue 0 -1 > *0"))
                .isEmpty();
    }

    @Test
    void writeOfAClosedConnectionTakesEffectWithoutFaults() {
        List<Exchange> exchanges = Exchanges.parse("a 0 0 APPEND x 1,", "b 8 9 GET x > $-1");
        RedisHistory history = new RedisHistory(KEYS, true);
        history.addUnread(exchanges.getFirst());
        history.add(exchanges.getLast());
        assertThat(history.check()).singleElement().asString().contains("LOST_APPEND");
    }

    @Test
    void messageFollowsTheEarlierWritesOfItsConnection() {
        RedisHistory history = new RedisHistory(KEYS, true);
        Exchanges.parse("a 0 9 SET x 1, > +OK", "a 0 9 PUBLISH news 2, > :1", "b 2 3 GET x > $-1")
                .forEach(history::add);
        assertThat(history.check()).isEmpty();
        history.addDelivery("c", "2,", 1);
        assertThat(history.check()).singleElement().asString().contains("a delivery to c");
    }

    private static String check(boolean isHealthy, String... lines) {
        RedisHistory history = new RedisHistory(KEYS, isHealthy);
        Exchanges.parse(lines).forEach(history::add);
        return history.check().stream().map(Violation::toString).collect(Collectors.joining());
    }
}
