/**
 * Metrics and tracing for the client: {@link io.murmur.client.telemetry.MicrometerObserver} for Micrometer, and
 * {@link io.murmur.client.telemetry.OpenTelemetryObserver} for OpenTelemetry. Both libraries are optional dependencies,
 * which the application must add.
 */
@NullMarked
package io.murmur.client.telemetry;

import org.jspecify.annotations.NullMarked;
