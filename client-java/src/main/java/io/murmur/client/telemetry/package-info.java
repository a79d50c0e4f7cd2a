/**
 * Metrics and tracing for the client: {@link io.murmur.client.telemetry.CallTimers} for Micrometer, and
 * {@link io.murmur.client.telemetry.CallSpans} for OpenTelemetry. Both libraries are optional dependencies, which the
 * application must add.
 */
@NullMarked
package io.murmur.client.telemetry;

import org.jspecify.annotations.NullMarked;
