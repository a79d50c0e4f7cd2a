package io.murmur.client.internal.telemetry;

import io.murmur.client.telemetry.OpenTelemetryObserver;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Implements {@link OpenTelemetryObserver}. */
public final class DefaultOpenTelemetryObserver implements OpenTelemetryObserver {

    private static final String TRACE_PARENT = "traceparent";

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
        return failure -> end(span, failure);
    }

    @Override
    public @Nullable String traceParent() {
        Map<String, String> headers = new HashMap<>();
        W3CTraceContextPropagator.getInstance()
                .inject(Context.current(), headers, (_, name, value) -> headers.put(name, value));
        return headers.get(TRACE_PARENT);
    }

    @Override
    @SuppressWarnings("MustBeClosedChecker") // The observation closes the scope, on the same thread.
    public Observation onMessage(String cache, @Nullable String traceParent) {
        Span span = tracer.spanBuilder("process " + cache)
                .setParent(W3CTraceContextPropagator.getInstance().extract(Context.root(), traceParent, new Header()))
                .setSpanKind(SpanKind.CONSUMER)
                .setAttribute("messaging.system", "murmur")
                .setAttribute("messaging.operation.name", "process")
                .setAttribute("messaging.operation.type", "process")
                .startSpan();
        Scope scope = span.makeCurrent();
        return failure -> {
            scope.close();
            end(span, failure);
        };
    }

    private static void end(Span span, @Nullable Throwable failure) {
        if (failure != null) {
            span.setStatus(StatusCode.ERROR, String.valueOf(failure.getMessage()));
            span.setAttribute("error.type", failure.getClass().getName());
        }
        span.end();
    }

    /** Presents a trace context as the only header of a message. */
    private static final class Header implements TextMapGetter<String> {

        @Override
        @SuppressWarnings("deprecation") // Older versions of the API require the method.
        public Iterable<String> keys(String traceParent) {
            return List.of(TRACE_PARENT);
        }

        @Override
        public @Nullable String get(@Nullable String traceParent, String name) {
            return name.equals(TRACE_PARENT) ? traceParent : null;
        }
    }
}
