/**
 * Measures where a client's request spends its time, for the slow log (docs/design/operations.md#tracing). Code that
 * makes a request wait reports the wait and its {@link io.murmur.cluster.timing.WaitCause} to a
 * {@link io.murmur.cluster.timing.WaitRecorder}. The request's {@link io.murmur.cluster.timing.WaitTotals} adds them up
 * to {@link io.murmur.cluster.timing.RequestTimes}.
 */
@NullMarked
package io.murmur.cluster.timing;

import org.jspecify.annotations.NullMarked;
