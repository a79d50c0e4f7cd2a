package io.murmur.client.internal.telemetry;

import io.murmur.client.telemetry.OpenTelemetryObserver;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;

/** Implements {@link OpenTelemetryObserver}. */
public final class DefaultOpenTelemetryObserver implements OpenTelemetryObserver {

    private final Tracer tracer;

    public DefaultOpenTelemetryObserver(OpenTelemetry telemetry) {
        this.tracer = telemetry.getTracer("io.murmur.client");
    }

    @Override
    public Observation onStart(String operation, String cache) {
        Span span = tracer.spanBuilder(operation + " " + cache)
                .setSpanKind(SpanKind.CLIENT)
                .setAttribute("db.system.name", "murmur")
                .setAttribute("db.operation.name", operation)
                .setAttribute("db.collection.name", cache)
                .startSpan();
        return failure -> {
            if (failure != null) {
                span.setStatus(StatusCode.ERROR, String.valueOf(failure.getMessage()));
                span.setAttribute("error.type", failure.getClass().getName());
            }
            span.end();
        };
    }
}
