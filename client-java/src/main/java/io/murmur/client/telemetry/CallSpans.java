package io.murmur.client.telemetry;

import io.murmur.client.CallObserver;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;

/**
 * Records an OpenTelemetry span for each operation, following the semantic conventions for databases. A span has a name
 * such as {@code get users}, and is a child of the caller's span.
 */
public final class CallSpans implements CallObserver {

    private final Tracer tracer;

    public CallSpans(OpenTelemetry telemetry) {
        this.tracer = telemetry.getTracer("io.murmur.client");
    }

    @Override
    public Observation begin(String operation, String cache) {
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
