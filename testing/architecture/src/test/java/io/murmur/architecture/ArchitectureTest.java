package io.murmur.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the dependency rules that Maven cannot express, on the bytecode of all modules. */
class ArchitectureTest {

    static final JavaClasses MURMUR = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("generated/"))
            // Unlike importPackages, does not list the contents of each library and of the JDK.
            .importUrls(ArchitectureTest.class
                    .getClassLoader()
                    .resources("io/murmur")
                    .toList());

    private static final JavaClasses VIOLATIONS =
            new ClassFileImporter().importClasses(RuleViolations.class, Exposed.class);

    private static final List<String> PROTOCOL_MODULES = List.of(
            "core/model",
            "core/protocol",
            "core/contracts",
            "engine",
            "quorum",
            "gossip",
            "hinted-handoff",
            "anti-entropy");

    private static final DescribedPredicate<JavaClass> PROTOCOL = resideInAnyPackage(
            "io.murmur.model..",
            "io.murmur.protocol..",
            "io.murmur.spi..",
            "io.murmur.peer..",
            "io.murmur.quorum..",
            "io.murmur.datatypes..",
            "io.murmur.gossip..",
            "io.murmur.membership..",
            "io.murmur.handoff..",
            "io.murmur.antientropy..",
            "io.murmur.engine..");

    private static final String[] NETWORK_PACKAGES = {
        "io.murmur.transport..",
        "io.murmur.security..",
        "io.murmur.redis..",
        "io.murmur.node..",
        "io.murmur.cli..",
        "io.murmur.client..",
        "io.murmur.scenarios.redis..",
        "io.murmur.benchmarks.."
    };

    /** Runs the client's router and near cache in the simulator, and replaces its connections. */
    private static final DescribedPredicate<JavaClass> SIMULATED_CLIENT = DescribedPredicate.describe(
            "simulate the Java client",
            type -> topLevel(type).getSimpleName().matches("Simulated(JavaClient|NearCache)"));

    private static ArchRule only(String library, String... packages) {
        return noClasses()
                .that(not(resideInAnyPackage(packages)))
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library);
    }

    private static final ArchRule MAPDB = only("org.mapdb..", "io.murmur.storage..");

    private static final ArchRule PRIVATE_STATE = noClasses()
            .should()
            .accessFieldWhere(DescribedPredicate.describe(
                    "it belongs to another top-level class and is not a constant", ArchitectureTest::isForeignField));

    private static boolean isForeignField(JavaFieldAccess access) {
        JavaClass owner = access.getTargetOwner();
        return owner.getPackageName().startsWith("io.murmur")
                && !topLevel(owner).equals(topLevel(access.getOriginOwner()))
                && access.getTarget()
                        .resolveMember()
                        .filter(field ->
                                !field.getModifiers().containsAll(List.of(JavaModifier.STATIC, JavaModifier.FINAL)))
                        .isPresent();
    }

    private static JavaClass topLevel(JavaClass type) {
        return type.getEnclosingClass().map(ArchitectureTest::topLevel).orElse(type);
    }

    @Test
    void packagesHaveNoCycles() {
        // The static factories of the client's interfaces create the implementations; PublicApiTest allows no more.
        slices().matching("io.murmur.(**)")
                .should()
                .beFreeOfCycles()
                .ignoreDependency(
                        resideInAnyPackage("io.murmur.client", "io.murmur.client.telemetry"),
                        resideInAnyPackage("io.murmur.client.internal.."))
                .check(MURMUR);
    }

    @Test
    void noClassAccessesTheFieldsOfAnother() {
        PRIVATE_STATE.check(MURMUR);
        assertThat(PRIVATE_STATE.evaluate(VIOLATIONS).hasViolation()).isTrue();
    }

    @Test
    void redisModuleReachesTheEngineOnlyThroughItsBackend() {
        noClasses()
                .that()
                .resideInAPackage("io.murmur.redis..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.murmur.engine..",
                        "io.murmur.membership..",
                        "io.murmur.storage..",
                        "io.murmur.gossip..",
                        "io.murmur.handoff..",
                        "io.murmur.antientropy..")
                .check(MURMUR);
    }

    /** The module {@code engine} contains several subsystems, which only the package {@code engine} assembles. */
    @ParameterizedTest
    @CsvSource({
        "membership, ''",
        "datatypes, quorum",
        "engine.eviction, quorum engine.size",
        "engine.expiry, quorum engine.feed",
        "engine.feed, quorum",
        "engine.size, quorum"
    })
    void subsystemUsesOnlyCoreModulesAndItsListedPackages(String subsystem, String listed) {
        String[] allowed = Stream.of((subsystem + " model protocol spi peer " + listed).split(" "))
                .map(name -> "io.murmur." + name + "..")
                .toArray(String[]::new);
        noClasses()
                .that()
                .resideInAPackage("io.murmur." + subsystem + "..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("io.murmur..").and(not(resideInAnyPackage(allowed))))
                .check(MURMUR);
    }

    @Test
    void clientDoesNotDependOnThePeerProtocol() {
        String[] clientSide = {
            "io.murmur.client..", "io.murmur.transport..", "io.murmur.protocol..", "io.murmur.model.."
        };
        noClasses()
                .that()
                .resideInAnyPackage(clientSide)
                .should()
                .dependOnClassesThat(resideInAnyPackage("io.murmur..").and(not(resideInAnyPackage(clientSide))))
                .check(MURMUR);
    }

    @Test
    void onlyTheClientUsesItsInternalPackages() {
        // Page transfers and bulk reads and writes use the client's connections, but are not part of its API.
        only("io.murmur.client.internal..", "io.murmur.client..")
                .check(MURMUR.that(not(JavaClass.Predicates.simpleName("TransferClient")
                        .or(JavaClass.Predicates.simpleName("BulkEntryWriter"))
                        .or(JavaClass.Predicates.simpleName("CacheHistory"))
                        .or(SIMULATED_CLIENT)
                        .or(JavaClass.Predicates.simpleName("MurmurDataset")))));
    }

    @Test
    void protocolCodeIsDeterministic() {
        Determinism.holdsFor(PROTOCOL).check(MURMUR);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "refersToAClock",
                "readsAClock",
                "readsAnInstant",
                "callsMathRandom",
                "createsRandomUuid",
                "createsUnseededRandom",
                "shuffles",
                "usesThreadLocalRandom",
                "runsOnTheDefaultPool",
                "usesParallelStream",
                "startsAThread",
                "locks",
                "isSynchronized"
            })
    void detectsNondeterministicCode(String method) {
        String found = String.join(
                "\n",
                Determinism.holdsFor(equivalentTo(RuleViolations.class))
                        .evaluate(VIOLATIONS)
                        .getFailureReport()
                        .getDetails());

        assertThat(found).contains(RuleViolations.class.getSimpleName() + "." + method + "(");
    }

    @Test
    void protocolCodeHasNoSynchronizedBlocks() throws IOException {
        Pattern block = Pattern.compile("\\bsynchronized\\s*\\(");
        for (String module : PROTOCOL_MODULES) {
            Path sources = Sources.ROOT.resolve(module).resolve("src/main/java");
            try (Stream<Path> files = Files.walk(sources)) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(".java")).toList()) {
                    assertThat(Files.readString(file)).as(file.toString()).doesNotContainPattern(block);
                }
            }
        }
    }

    @Test
    void storageReadsTimeThroughItsClockOnly() {
        noClasses()
                .that()
                .resideInAPackage("io.murmur.storage..")
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "the target is a system clock", access -> Determinism.isClock(access.getTarget())))
                .check(MURMUR);
    }

    @Test
    void onlyInteractiveCommandsUseJline() {
        only("org.jline..", "io.murmur.cli.shell..")
                .check(MURMUR.that(not(JavaClass.Predicates.simpleName("TopCommand")
                        .or(JavaClass.Predicates.simpleName("TopReport")))));
    }

    @Test
    void onlyBucketClassesUseTheS3Library() {
        noClasses()
                .that()
                .haveNameNotMatching("io\\.murmur\\.cli\\.backup\\.Bucket.*")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("software.amazon..")
                .check(MURMUR);
    }

    @Test
    void onlyNetworkModulesUseNettyAndTheTransport() {
        only("io.netty..", NETWORK_PACKAGES).check(MURMUR);
        only("io.murmur.transport..", NETWORK_PACKAGES).check(MURMUR.that(not(SIMULATED_CLIENT)));
    }

    @Test
    void clientApiExposesNettyOnlyForSharingEventLoops() {
        noMethods()
                .that()
                .arePublic()
                .and()
                .doNotHaveName("eventLoopGroup")
                .and()
                .areDeclaredInClassesThat(resideInAnyPackage("io.murmur.client")
                        .and(DescribedPredicate.describe(
                                "public", type -> type.getModifiers().contains(JavaModifier.PUBLIC))))
                .should()
                .haveRawReturnType(resideInAnyPackage("io.netty.."))
                .orShould()
                .haveRawParameterTypes(DescribedPredicate.describe(
                        "any Netty type",
                        types -> types.stream()
                                .anyMatch(type -> type.getPackageName().startsWith("io.netty"))))
                .check(MURMUR);
    }

    @Test
    void mapDbIsUsedInStorageOnly() {
        MAPDB.check(MURMUR);
        assertThat(MAPDB.evaluate(VIOLATIONS).hasViolation()).isTrue();
    }

    @Test
    void jacksonIsUsedOnlyForJsonFilesHttpAndJsonCodecs() {
        noClasses()
                .that(not(resideInAnyPackage(
                                "io.murmur.node..",
                                "io.murmur.cli..",
                                "io.murmur.security..",
                                "io.murmur.benchmarks.."))
                        .and(DescribedPredicate.describe(
                                "are not JSON codecs",
                                type -> !type.getName()
                                        .matches(".*\\.(json\\.Jackson[23]|serializer\\.JsonSerializer).*"))))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("com.fasterxml.jackson..", "tools.jackson..")
                .check(MURMUR);
    }

    @Test
    void everyKindOfModuleIsChecked() {
        assertThat(MURMUR)
                .extracting(JavaClass::getPackageName)
                .contains(
                        "io.murmur.model",
                        "io.murmur.quorum",
                        "io.murmur.storage",
                        "io.murmur.redis",
                        "io.murmur.client",
                        "io.murmur.node",
                        "io.murmur.cli",
                        "io.murmur.jcache",
                        "io.murmur.hibernate",
                        "io.murmur.spring",
                        "io.murmur.kafka",
                        "io.murmur.scenarios",
                        "io.murmur.benchmarks");
    }
}
