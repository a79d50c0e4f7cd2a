package io.murmur.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterEffect;
import io.murmur.simulation.register.RegisterOperation;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests the atomic scenario with trivially linearizable processes that share one map. It must report only injected
 * bugs.
 */
class AtomicScenarioTest {

    private static final int SEEDS = 30;

    @Test
    void acceptsLinearizableImplementation() {
        assertThat(failed(() -> false, () -> false)).isEmpty();
    }

    @Test
    void detectsLostOperation() {
        assertThat(failed(oneIn(40), () -> false)).hasSizeGreaterThan(SEEDS / 2);
    }

    @Test
    void detectsOperationAppliedTwice() {
        assertThat(failed(() -> false, oneIn(40))).hasSizeGreaterThan(SEEDS / 2);
    }

    @Test
    void sameSeedProducesSameDigest() {
        assertThat(run(1, () -> false, () -> false).digest())
                .isEqualTo(run(1, () -> false, () -> false).digest());
    }

    private static BooleanSupplier oneIn(int times) {
        int[] calls = {0};
        return () -> ++calls[0] % times == 0;
    }

    private static List<SimulationResult> failed(BooleanSupplier isLost, BooleanSupplier isDoneTwice) {
        return LongStream.rangeClosed(1, SEEDS)
                .mapToObj(seed -> run(seed, isLost, isDoneTwice))
                .filter(outcome -> !outcome.violations().isEmpty())
                .toList();
    }

    private static SimulationResult run(long seed, BooleanSupplier isLost, BooleanSupplier isDoneTwice) {
        Map<Key, StoredValue> shared = new HashMap<>();
        Map<Version, RegisterEffect> done = new HashMap<>();
        ProcessFactory factory = environment -> new SharedMapProcess(environment, shared, done, isLost, isDoneTwice);
        return ClusterScenario.run(seed, ToyRegister.SETTINGS, factory, AtomicWorkload::new, Transcript.NONE);
    }

    private record StoredValue(@Nullable String value, long expiresAtMillis) {
        static final StoredValue NOTHING = new StoredValue(null, Long.MAX_VALUE);
    }

    /** @param done the effects of completed operations by operation ID, for deduplicating retries */
    private record SharedMapProcess(
            NodeEnvironment environment,
            Map<Key, StoredValue> shared,
            Map<Version, RegisterEffect> done,
            BooleanSupplier isLost,
            BooleanSupplier isDoneTwice)
            implements SimulatedProcess {

        @Override
        public void receive(NodeId from, Message message) {}

        @Override
        public void change(
                Key key,
                RegisterAction action,
                Duration timeout,
                @Nullable IdempotencyKey origin,
                Consumer<RegisterOperation.Result> callback) {
            environment.timers().after(Duration.ofMillis(environment.random().nextInt(5)), () -> {
                RegisterEffect effect = origin != null && done.containsKey(origin.version())
                        ? done.get(origin.version())
                        : apply(key, action, isLost.getAsBoolean());
                if (origin != null) {
                    done.put(origin.version(), effect);
                }
                if (isDoneTwice.getAsBoolean()) {
                    environment.timers().after(Duration.ofMillis(5), () -> apply(key, action, false));
                }
                environment
                        .timers()
                        .after(
                                Duration.ofMillis(environment.random().nextInt(5)),
                                () -> callback.accept(new RegisterOperation.Done(effect.returnValue())));
            });
        }

        private RegisterEffect apply(Key key, RegisterAction action, boolean isLost) {
            long now = environment.clock().wallMillis();
            StoredValue stored = shared.getOrDefault(key, StoredValue.NOTHING);
            StoredValue before = stored.expiresAtMillis() <= now ? StoredValue.NOTHING : stored;
            RegisterEffect effect = action.apply(before.value());
            shared.put(key, isLost ? before : after(effect, before, now));
            return effect;
        }

        private static StoredValue after(RegisterEffect effect, StoredValue before, long now) {
            return switch (effect) {
                case RegisterEffect.Keep ignored -> before;
                case RegisterEffect.Remove ignored -> StoredValue.NOTHING;
                case RegisterEffect.Put put ->
                    new StoredValue(
                            put.value(),
                            switch (put.expiry()) {
                                case RegisterEffect.Expiry.KeepTtl ignored -> before.expiresAtMillis();
                                case RegisterEffect.Expiry.SetTtl ttl ->
                                    ttl.timeToLiveMillis() > 0 ? now + ttl.timeToLiveMillis() : Long.MAX_VALUE;
                            });
            };
        }
    }
}
