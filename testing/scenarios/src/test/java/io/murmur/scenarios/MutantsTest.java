package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.murmur.simulation.Transcript;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Verifies that every {@link Mutant} is killed, either by its stored seed or by the test that it names. */
class MutantsTest {

    private static final String HOW_TO_UPDATE = "to update " + KillingSeeds.FILE + ", run: mvn test"
            + " -pl testing/scenarios -am -Dtest='MutantsTest#storedSeedKillsMutant' -Dtest.jit= -Dseeds.update=true";

    /** The tags of the tests that {@code .ci/run} runs in this module. */
    private static final String GATE_TAGS = "none() | (slow & !soak)";

    private static final int MAX_SEED = 1000;
    private static final Map<String, Long> SEEDS = KillingSeeds.load();

    static List<Mutant> killedBySeed() {
        return Mutant.killedBySeed();
    }

    static Stream<Mutant> killedByTest() {
        return Mutant.all().stream().filter(mutant -> mutant.test() != null);
    }

    @Test
    void invariantsPageListsEveryMutant() throws IOException {
        String page = Files.readString(Path.of("../../docs/internals/invariants.md"));
        List<String> names = Mutant.all().stream()
                .filter(it -> it != Mutant.NONE)
                .map(Mutant::name)
                .toList();

        assertThat(Pattern.compile("\\b[A-Z]+(?:_[A-Z]+)+\\b")
                        .matcher(page)
                        .results()
                        .map(MatchResult::group)
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(names);
    }

    @Test
    void everyMutantWithoutATestHasAStoredSeed() {
        assertThat(SEEDS.keySet())
                .as(HOW_TO_UPDATE)
                .containsExactlyInAnyOrderElementsOf(
                        killedBySeed().stream().map(Mutant::name).toList());
    }

    @ParameterizedTest
    @MethodSource("killedBySeed")
    @Tag("mutants")
    @Timeout(value = 2, unit = TimeUnit.HOURS) // An update may try all seeds.
    void storedSeedKillsMutant(Mutant mutant) throws IOException {
        Long stored = SEEDS.get(mutant.name());
        boolean isKilled = stored != null && fails(mutant, stored);
        if (Boolean.getBoolean("seeds.update")) {
            store(mutant, isKilled ? Objects.requireNonNull(stored) : findSeed(mutant, stored == null ? 1 : stored));
        } else {
            assertThat(isKilled)
                    .withFailMessage("%s survives seed %s; %s", mutant, stored, HOW_TO_UPDATE)
                    .isTrue();
        }
    }

    /** A seed that fails without the mutant would prove nothing about the mutant. */
    @ParameterizedTest
    @MethodSource("killedBySeed")
    @Tag("soak")
    void storedSeedPassesWithoutTheMutant(Mutant mutant) {
        long seed = Objects.requireNonNull(SEEDS.get(mutant.name()), HOW_TO_UPDATE);
        assertThat(mutant.whileDisabled(() -> mutant.scenario().with(mutant).run(seed, Transcript.NONE))
                        .violations())
                .isEmpty();
    }

    /**
     * The named test asserts the mutant's wrong behaviour, and passes in the gate. If it fails once the mutant is
     * disabled, then it applies the mutant, and the mutant causes that behaviour.
     */
    @ParameterizedTest
    @MethodSource("killedByTest")
    @Tag("mutants")
    void namedTestFailsWithoutTheMutant(Mutant mutant) throws ClassNotFoundException {
        LauncherDiscoveryRequest request = inGate(Objects.requireNonNull(mutant.test()));
        SummaryGeneratingListener listener = new SummaryGeneratingListener();

        TestExecutionSummary summary = mutant.whileDisabled(() -> {
            LauncherFactory.create().execute(request, listener);
            return listener.getSummary();
        });

        assertThat(summary.getTestsStartedCount())
                .withFailMessage("the gate does not run %s", mutant.test())
                .isPositive();
        assertThat(summary.getFailures())
                .withFailMessage("%s also passes if %s has no effect", mutant.test(), mutant)
                .isNotEmpty();
        assertThat(summary.getFailures())
                .allSatisfy(failure -> assertThat(failure.getException()).isInstanceOf(AssertionError.class));
    }

    /** Selects the test {@code Class#method}, provided that the gate runs it. */
    private static LauncherDiscoveryRequest inGate(String test) throws ClassNotFoundException {
        assertThat(test).matches("\\w+Test#\\w+");
        String[] names = test.split("#", 2);
        Class<?> type = Class.forName(MutantsTest.class.getPackageName() + "." + names[0]);
        Method method = Stream.of(type.getDeclaredMethods())
                .filter(it -> it.getName().equals(names[1]))
                .findFirst()
                .orElseThrow(() -> new AssertionError(test + " does not exist"));
        return LauncherDiscoveryRequestBuilder.request()
                .selectors(selectMethod(type, method))
                .filters(TagFilter.includeTags(GATE_TAGS))
                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                // A timeout could move the test to a thread on which the mutant is not disabled.
                .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled")
                .build();
    }

    /** Prefers the seeds that have the stale seed's remainder modulo 4, which selects some rare faults. */
    private static long findSeed(Mutant mutant, long stale) {
        List<Long> candidates = LongStream.rangeClosed(1, MAX_SEED)
                .boxed()
                .sorted(Comparator.comparingLong(seed -> (seed - stale) % 4 == 0 ? seed / 4 : seed))
                .toList();
        return candidates.stream()
                .filter(seed -> fails(mutant, seed) && !mutant.whileDisabled(() -> fails(mutant, seed)))
                .findFirst()
                .orElseThrow(() -> new AssertionError(
                        "no seed up to " + MAX_SEED + " fails only with " + mutant + "; write a test that kills it"));
    }

    /** Rewrites the file with one changed seed, and without the seeds of deleted mutants. */
    private static void store(Mutant mutant, long seed) throws IOException {
        SEEDS.put(mutant.name(), seed);
        Path file = Path.of("src/main/resources", KillingSeeds.FILE);
        Stream<String> comments = Files.readAllLines(file).stream().filter(line -> line.startsWith("#"));
        Stream<String> seeds = killedBySeed().stream()
                .map(Mutant::name)
                .filter(SEEDS::containsKey)
                .map(name -> name + "=" + SEEDS.get(name));
        Files.write(file, Stream.concat(comments, seeds).toList());
    }

    private static boolean fails(Mutant mutant, long seed) {
        return !mutant.scenario()
                .with(mutant)
                .run(seed, Transcript.NONE)
                .violations()
                .isEmpty();
    }
}
