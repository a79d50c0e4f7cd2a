package io.murmur.benchmarks.failover;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CheckedLoadTest {

    private static final int RATE = 10;

    private final Map<String, String> stored = new HashMap<>();
    private final CheckedLoad load = new CheckedLoad(new CheckedLoad.Client(this::get, this::put), "zone", RATE);
    private boolean isDown;

    private CompletableFuture<Optional<String>> get(String key) {
        return isDown ? failedFuture(new IOException("down")) : completedFuture(Optional.ofNullable(stored.get(key)));
    }

    private CompletableFuture<?> put(String key, String value) {
        return isDown ? failedFuture(new IOException("down")) : completedFuture(stored.put(key, value));
    }

    private void sendOneSecond() {
        for (int request = 0; request < RATE; request++) {
            load.sendNext();
        }
    }

    @Test
    void countsMissingAndWrongValuesInTheSecondOfTheirWrite() {
        sendOneSecond();
        sendOneSecond();
        stored.remove("zone:10");
        stored.put("zone:18", "another value");

        assertThat(load.verify()).containsExactly(new Counts(10, 0, 5, 0), new Counts(10, 0, 5, 2));
    }

    @Test
    void failedWritesAreNotLost() {
        isDown = true;
        sendOneSecond();
        isDown = false;

        assertThat(load.verify()).containsExactly(new Counts(0, 10, 0, 0));
    }

    @Test
    void failsIfAWriteCannotBeReadBack() {
        sendOneSecond();
        isDown = true;

        assertThatThrownBy(load::verify).hasRootCauseMessage("down");
    }
}
