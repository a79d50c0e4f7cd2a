package io.murmur.benchmarks.loads;

import com.google.common.base.Verify;
import com.google.common.base.VerifyException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Checks of the replies that {@link RespParser} returns. Each throws a {@link VerifyException}. */
final class Replies {
    static final Object NIL = Optional.empty();
    static final Consumer<Object> OK = is("OK");

    private Replies() {}

    static Consumer<Object> is(Object expected) {
        return reply -> verify(expected.equals(reply), expected, reply);
    }

    static Consumer<Object> isAtLeast(long min) {
        return reply -> verify(number(reply) >= min, "a higher number", reply);
    }

    static Consumer<Object> hasSize(int size) {
        return reply -> Verify.verify(
                asList(reply).size() == size,
                "got %s elements, not %s",
                asList(reply).size(),
                size);
    }

    static List<?> asList(Object reply) {
        verify(reply instanceof List, "an array", reply);
        return (List<?>) reply;
    }

    static long number(Object reply) {
        verify(reply instanceof Long, "an integer", reply);
        return (Long) reply;
    }

    private static void verify(boolean isRight, Object expected, Object reply) {
        if (!isRight) {
            throw new VerifyException("expected %s, but got %.100s".formatted(expected, reply));
        }
    }
}
