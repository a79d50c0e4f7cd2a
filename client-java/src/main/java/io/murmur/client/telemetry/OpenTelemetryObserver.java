package io.murmur.client.telemetry;

import io.murmur.client.RequestObserver;
import io.murmur.client.internal.telemetry.DefaultOpenTelemetryObserver;
import io.opentelemetry.api.OpenTelemetry;
import java.util.Objects;

/**
 * Records an OpenTelemetry span for each operation, following the semantic conventions for databases. A span has a name
 * such as {@code get users}, and is a child of the caller's span.
 */
public interface OpenTelemetryObserver extends RequestObserver {

    /** Returns a thread-safe observer that gets its tracer from {@code telemetry}. */
    static OpenTelemetryObserver create(OpenTelemetry telemetry) {
        return new DefaultOpenTelemetryObserver(Objects.requireNonNull(telemetry, "telemetry"));
    }
}
