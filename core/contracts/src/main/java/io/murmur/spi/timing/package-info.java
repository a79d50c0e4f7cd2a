/**
 * Measures where a client's request spends its time, for the slow log (docs/design/operations.md#tracing). Code that
 * makes a request wait reports the wait and its {@link io.murmur.spi.timing.WaitCause} to a
 * {@link io.murmur.spi.timing.WaitRecorder}. The request's {@link io.murmur.spi.timing.WaitTotals} adds them up
 * to {@link io.murmur.spi.timing.RequestTimes}.
 */
@NullMarked
package io.murmur.spi.timing;

import org.jspecify.annotations.NullMarked;
