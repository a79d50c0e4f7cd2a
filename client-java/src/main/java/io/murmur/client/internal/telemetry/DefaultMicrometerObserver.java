package io.murmur.client.internal.telemetry;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.murmur.client.telemetry.MicrometerObserver;
import org.jspecify.annotations.Nullable;

/** Implements {@link MicrometerObserver}. */
public final class DefaultMicrometerObserver implements MicrometerObserver {

    private final MeterRegistry registry;

    public DefaultMicrometerObserver(MeterRegistry registry) {
        this.registry = registry;
    }

    @Override
    public Observation onStart(String operation, String cache) {
        Timer.Sample sample = Timer.start(registry);
        return failure -> sample.stop(timer(operation, cache, failure));
    }

    private Timer timer(String operation, String cache, @Nullable Throwable failure) {
        return Timer.builder("murmur.client.requests")
                .description("Duration of Murmur client operations")
                .tags("operation", operation, "cache", cache)
                .tags("outcome", failure == null ? "SUCCESS" : "ERROR")
                .tags("exception", failure == null ? "none" : failure.getClass().getSimpleName())
                .register(registry);
    }
}
