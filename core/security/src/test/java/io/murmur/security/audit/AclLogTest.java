package io.murmur.security.audit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AclLogTest {

    private long wallMillis = 1_000_000;
    private final AclLog log = new AclLog(() -> wallMillis);

    private void deny(String command, String user) {
        log.add(new AclLog.Details("command", "toplevel", command, user, "id=" + wallMillis));
    }

    @Test
    void mergesRepeatedDenialsWithinOneMinute() {
        deny("set", "rita");
        deny("get", "rita");
        wallMillis += 59_999;
        deny("set", "rita");
        deny("set", "walter");

        assertThat(log.latest(10))
                .containsExactly(
                        new AclLog.Denial(
                                2, 1, "command", "toplevel", "set", "walter", 1_059_999, 1_059_999, "id=1059999"),
                        new AclLog.Denial(
                                0, 2, "command", "toplevel", "set", "rita", 1_000_000, 1_059_999, "id=1059999"),
                        new AclLog.Denial(
                                1, 1, "command", "toplevel", "get", "rita", 1_000_000, 1_000_000, "id=1000000"));

        wallMillis += 60_000;
        deny("set", "rita");
        assertThat(log.latest(10)).hasSize(4);
    }

    @Test
    void dropsOldestEntriesWhenFull() {
        log.maxLength(2);
        deny("a", "rita");
        deny("b", "rita");
        deny("c", "rita");
        assertThat(log.latest(10)).extracting(AclLog.Denial::object).containsExactly("c", "b");

        log.maxLength(1);
        assertThat(log.latest(10)).extracting(AclLog.Denial::object).containsExactly("c");

        log.maxLength(0);
        deny("d", "rita");
        assertThat(log.latest(10)).isEmpty();
    }

    @Test
    void truncatesLongUserName() {
        deny("set", "x".repeat(10_000));

        assertThat(log.latest(1).get(0).user()).hasSize(128);
    }
}
