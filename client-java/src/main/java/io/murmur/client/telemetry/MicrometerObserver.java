package io.murmur.client.telemetry;

import io.micrometer.core.instrument.MeterRegistry;
import io.murmur.client.RequestObserver;
import io.murmur.client.internal.telemetry.DefaultMicrometerObserver;
import java.util.Objects;

/**
 * Records each operation in the Micrometer timer {@code murmur.client.requests}. Its tags are {@code operation},
 * {@code cache}, {@code outcome} (SUCCESS or ERROR) and {@code exception} (the simple class name, or {@code none}).
 */
public interface MicrometerObserver extends RequestObserver {

    /** Returns a thread-safe observer that registers its timers in {@code registry}. */
    static MicrometerObserver create(MeterRegistry registry) {
        return new DefaultMicrometerObserver(Objects.requireNonNull(registry, "registry"));
    }
}
