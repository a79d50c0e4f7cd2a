package io.murmur.model.sketch;

import java.time.Duration;
import java.util.SplittableRandom;

/**
 * Selects a few thousand events per second at random, or all of them if there are fewer. Each sample is weighted with
 * the inverse of its probability, so sums of weights are unbiased estimates. The distances between samples are
 * geometrically distributed, so a periodic workload cannot hide a key. Not thread-safe.
 */
final class AdaptiveSampler {

    /** The probability is adjusted after this many samples. */
    private static final int SAMPLES_PER_STEP = 64;

    /** A shorter step halves the probability. This is 4,000 samples per second. */
    private static final long MIN_STEP_NANOS = Duration.ofMillis(16).toNanos();

    /** After this time, a step ends early and doubles the probability. This is 1,600 samples per second. */
    private static final long MAX_STEP_NANOS = Duration.ofMillis(40).toNanos();

    /** After this time without a sample, the load has ended, and every event is selected again. */
    private static final long IDLE_NANOS = Duration.ofMillis(100).toNanos();

    /** The distances need not be secret, nor differ between samplers. */
    private final SplittableRandom random = new SplittableRandom(1);

    private long eventsUntilSample;
    private long idleAtNanos;
    private long weight = 1;
    private long stepStartNanos;
    private int samplesInStep;

    AdaptiveSampler(long nowNanos) {
        this.idleAtNanos = nowNanos;
        this.stepStartNanos = nowNanos;
    }

    /** Returns the number of events that the current one stands for, or 0 if it is skipped. */
    long next(long nowNanos) {
        return --eventsUntilSample > 0 && nowNanos - idleAtNanos < 0 ? 0 : select(nowNanos);
    }

    private long select(long nowNanos) {
        if (nowNanos - idleAtNanos >= 0) {
            startStep(1, nowNanos);
        }
        long selected = weight;
        long stepNanos = nowNanos - stepStartNanos;
        if (stepNanos > MAX_STEP_NANOS) {
            startStep(Math.ceilDiv(weight, 2), nowNanos);
        } else if (++samplesInStep == SAMPLES_PER_STEP) {
            startStep(stepNanos < MIN_STEP_NANOS ? weight * 2 : weight, nowNanos);
        }
        idleAtNanos = nowNanos + IDLE_NANOS;
        eventsUntilSample =
                weight == 1 ? 1 : 1 + (long) (Math.log(1 - random.nextDouble()) / Math.log(1 - 1.0 / weight));
        return selected;
    }

    private void startStep(long newWeight, long nowNanos) {
        weight = newWeight;
        stepStartNanos = nowNanos;
        samplesInStep = 0;
    }
}
