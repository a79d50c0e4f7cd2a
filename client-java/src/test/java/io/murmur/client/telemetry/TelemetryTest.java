package io.murmur.client.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.murmur.client.RequestObserver;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import org.junit.jupiter.api.Test;

/** Tests the Micrometer timers and OpenTelemetry spans of client operations. */
class TelemetryTest {

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final InMemorySpanExporter spans = InMemorySpanExporter.create();
    private final OpenTelemetrySdk telemetry = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(spans))
                    .build())
            .build();
    private final RequestObserver observer =
            MicrometerObserver.create(registry).andThen(OpenTelemetryObserver.create(telemetry));

    @Test
    void recordsTimerAndSpanOnSuccess() {
        observer.onStart("get", "users").onComplete(null);

        assertThat(registry.get("murmur.client.requests")
                        .tags("operation", "get", "cache", "users", "outcome", "SUCCESS", "exception", "none")
                        .timer()
                        .count())
                .isEqualTo(1);
        SpanData span = spans.getFinishedSpanItems().get(0);
        assertThat(span.getName()).isEqualTo("get users");
        assertThat(span.getAttributes().get(AttributeKey.stringKey("db.operation.name")))
                .isEqualTo("get");
        assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
    }

    @Test
    void handlerContinuesTheTraceOfTheSender() {
        String sender = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

        RequestObserver.Observation handling = observer.onMessage("jobs", sender);
        String inHandler = observer.traceParent();
        handling.onComplete(null);

        SpanData span = spans.getFinishedSpanItems().getFirst();
        assertThat(sender).contains(span.getTraceId() + "-" + span.getParentSpanId());
        assertThat(inHandler).contains(span.getTraceId() + "-" + span.getSpanId());
        assertThat(observer.traceParent()).isNull();
    }

    @Test
    void recordsExceptionOnFailure() {
        observer.onStart("put", "users").onComplete(new IllegalStateException("the disk is full"));

        assertThat(registry.get("murmur.client.requests")
                        .tags("outcome", "ERROR", "exception", "IllegalStateException")
                        .timer()
                        .count())
                .isEqualTo(1);
        assertThat(spans.getFinishedSpanItems().get(0).getStatus().getDescription())
                .isEqualTo("the disk is full");
    }
}
