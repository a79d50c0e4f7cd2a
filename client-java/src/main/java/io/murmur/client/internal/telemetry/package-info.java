/** The observers for Micrometer and OpenTelemetry. */
@NullMarked
package io.murmur.client.internal.telemetry;

import org.jspecify.annotations.NullMarked;
