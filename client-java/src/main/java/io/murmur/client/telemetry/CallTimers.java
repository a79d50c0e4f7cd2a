package io.murmur.client.telemetry;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.murmur.client.CallObserver;
import org.jspecify.annotations.Nullable;

/**
 * Records each operation in the Micrometer timer {@code murmur.client.calls}. Its tags are {@code operation},
 * {@code cache}, {@code outcome} (SUCCESS or ERROR) and {@code exception} (the simple class name, or {@code none}).
 */
public final class CallTimers implements CallObserver {

    private final MeterRegistry registry;

    public CallTimers(MeterRegistry registry) {
        this.registry = registry;
    }

    @Override
    public Observation begin(String operation, String cache) {
        Timer.Sample sample = Timer.start(registry);
        return failure -> sample.stop(timer(operation, cache, failure));
    }

    private Timer timer(String operation, String cache, @Nullable Throwable failure) {
        return Timer.builder("murmur.client.calls")
                .description("Duration of Murmur client operations")
                .tags("operation", operation, "cache", cache)
                .tags("outcome", failure == null ? "SUCCESS" : "ERROR")
                .tags("exception", failure == null ? "none" : failure.getClass().getSimpleName())
                .register(registry);
    }
}
