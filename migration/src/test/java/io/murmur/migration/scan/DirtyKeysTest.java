package io.murmur.migration.scan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.migration.data.DatabaseKey;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class DirtyKeysTest {
    private static final DatabaseKey A = new DatabaseKey(0, "a".getBytes(UTF_8));
    private static final DatabaseKey B = new DatabaseKey(0, "b".getBytes(UTF_8));
    private static final DatabaseKey C = new DatabaseKey(0, "c".getBytes(UTF_8));

    private long nanos;
    private final DirtyKeys dirty = new DirtyKeys(() -> nanos);

    @Test
    void deferredKeyLetsOthersPass() {
        dirty.add(A);
        dirty.add(B);
        dirty.defer(A, Duration.ofNanos(10));
        assertThat(dirty.take(10)).containsExactly(B);
        dirty.done(1);

        nanos = 10;
        assertThat(dirty.lag()).hasNanos(10);
        assertThat(dirty.take(10)).containsExactly(A);
    }

    @Test
    void takeAllIncludesDeferredKeys() {
        dirty.add(A);
        dirty.defer(A, Duration.ofDays(1));
        assertThat(dirty.takeAll()).containsExactly(A);
    }

    @Test
    void keysThatWereNotCopiedKeepTheirPlaceAndAge() {
        dirty.add(A);
        dirty.add(B);
        dirty.take(2);
        nanos = 5;
        dirty.add(C);
        assertThat(dirty.lag()).hasNanos(5);

        dirty.done(1);

        assertThat(dirty.lag()).hasNanos(5);
        assertThat(dirty.take(10)).containsExactly(B, C);
    }
}
