package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Consistency;
import io.murmur.model.Units;
import io.murmur.protocol.ClientRequest;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the conventions that all option types share. */
class OptionsTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private static long wireTtl(RequestOptions options) {
        return DefaultRequestOptions.of(options).wireTtl();
    }

    @Test
    void setterKeepsOtherOptionsAndLeavesOriginalUnchanged() {
        RequestOptions original = RequestOptions.defaults()
                .consistency(ConsistencyLevel.ONE)
                .ttl(MINUTE)
                .sloppyQuorum()
                .traced();

        DefaultRequestOptions copy = DefaultRequestOptions.of(original.timeout(MINUTE));

        assertThat(Arrays.<Object>asList(
                        copy.wireLevel(), copy.wireTtl(), copy.isSloppy(), copy.isTraced(), copy.timeout()))
                .containsExactly(Consistency.ONE, 60_000L, true, true, MINUTE);
        assertThat(DefaultRequestOptions.of(original).timeout()).isNull();
    }

    @Test
    void lastOfTtlAndNoExpiryWins() {
        assertThat(wireTtl(RequestOptions.defaults().ttl(MINUTE).noExpiry())).isEqualTo(ClientRequest.TTL_NONE);
        assertThat(wireTtl(RequestOptions.defaults().noExpiry().ttl(MINUTE))).isEqualTo(60_000);
        assertThat(wireTtl(LoadingOptions.defaults().ttl(MINUTE).noExpiry().writeOptions()))
                .isEqualTo(ClientRequest.TTL_NONE);
    }

    @ParameterizedTest
    @ValueSource(classes = {RequestOptions.class, CacheOptions.class, LoadingOptions.class, WriteBehindOptions.class})
    void everySetterRejectsNullAndInvalidDurations(Class<?> type) {
        for (Method setter : type.getMethods()) {
            if (setter.getParameterCount() != 1 || setter.getParameterTypes()[0].isPrimitive()) {
                continue;
            }
            assertThatNullPointerException().as("%s", setter).isThrownBy(() -> invoke(setter, null));
            if (setter.getParameterTypes()[0] == Duration.class) {
                for (Duration invalid : List.of(Duration.ofMillis(-1), Duration.ofNanos(1))) {
                    assertThatIllegalArgumentException()
                            .as("%s", setter)
                            .isThrownBy(() -> invoke(setter, invalid))
                            .withMessageContaining(Units.duration(invalid));
                }
            }
        }
    }

    private static void invoke(Method setter, @Nullable Object argument) throws Throwable {
        try {
            setter.invoke(setter.getDeclaringClass().getMethod("defaults").invoke(null), argument);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    @Test
    void rejectsContradictoryOptions() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> LoadingOptions.defaults().ttlJitter(0.1))
                .withMessageContaining("require a TTL");
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> WriteBehindOptions.defaults().propagateDeletes().ttlAfterWrite(MINUTE))
                .withMessageContaining("choose ttlAfterWrite or propagateDeletes");
    }
}
