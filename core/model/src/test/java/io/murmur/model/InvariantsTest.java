package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class InvariantsTest {

    private final List<InvariantError> handled = new ArrayList<>();

    @Test
    void futureCannotHideFailureFromHandler() {
        Invariants.runWithHandler(handled::add, () -> {
            var future =
                    CompletableFuture.runAsync(() -> Invariants.check(false, "%s is above %s", 2, 1), Runnable::run);
            assertThat(future).isCompletedExceptionally();
        });

        assertThat(handled).extracting(Throwable::getMessage).containsExactly("2 is above 1");
    }

    @Test
    void onlyThrowsOutsideTheHandlersTask() {
        Invariants.runWithHandler(handled::add, () -> Invariants.checkNotNegative(0, "bytes"));

        assertThatThrownBy(() -> Invariants.checkNotNegative(-1, "bytes"))
                .isInstanceOf(InvariantError.class)
                .hasMessage("the number of bytes is negative: -1");
        assertThat(handled).isEmpty();
    }

    @Test
    void handlerCannotReplaceTheError() {
        RuntimeException ofHandler = new IllegalStateException("planted");
        Consumer<InvariantError> handler = error -> {
            throw ofHandler;
        };

        assertThatThrownBy(() -> Invariants.runWithHandler(handler, () -> Invariants.check(false, "planted")))
                .isInstanceOf(InvariantError.class)
                .hasSuppressedException(ofHandler);
    }

    /** Also proves that tests run with the expensive checks. */
    @Test
    void secondCallOfCallbackFails() {
        List<String> results = new ArrayList<>();
        Consumer<String> callback = Invariants.once(results::add);
        callback.accept("first");

        assertThatThrownBy(() -> callback.accept("second")).isInstanceOf(InvariantError.class);
        assertThat(results).containsExactly("first");
    }
}
