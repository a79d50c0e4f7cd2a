package io.murmur.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.AllowedTypes;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.ObjectInputFilter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.util.unit.DataSize;

/** Runs versions of an application together that have different classes of the same name. */
@Timeout(90)
@SuppressWarnings("NullAway")
class RollingDeploymentTest {

    private static final EmbeddedMurmur MURMUR = EmbeddedMurmur.start();
    private static final MurmurClient CLIENT = MurmurClient.builder()
            .seed(MURMUR.address())
            .requestTimeout(Duration.ofSeconds(10))
            .build();

    private static ApplicationVersion original;
    private static ApplicationVersion extended;
    private static ApplicationVersion renamed;
    private static ApplicationVersion retyped;
    private static ApplicationVersion oldClass;
    private static ApplicationVersion newClass;

    private final List<MurmurCacheManager> managers = new ArrayList<>();
    private final String key = UUID.randomUUID().toString();
    private int loads;

    @BeforeAll
    static void compile(@TempDir Path folder) {
        original = ApplicationVersion.withRecord(folder, "long id, List<Long> sizes");
        extended = ApplicationVersion.withRecord(folder, "List<Long> sizes, long id, long cents");
        renamed = ApplicationVersion.withRecord(folder, "long number, List<Long> sizes");
        retyped = ApplicationVersion.withRecord(folder, "long id, List<String> sizes");
        oldClass = ApplicationVersion.compile(folder, """
                record Stock(int count) implements Serializable {}
                public class Product implements Serializable, Runnable {
                    Map<Long, Stock> stocks = new HashMap<>(Map.of(1L, new Stock(1)));
                    public void run() { stocks = Map.of(2L, new Stock(stocks.get(2L).count() + 1)); }
                    public String toString() { return stocks.toString(); }
                }""");
        newClass = ApplicationVersion.compile(folder, """
                record Stock(int count, String shelf) implements Serializable {}
                record Brand(String name) implements Serializable {}
                public class Product implements Serializable {
                    Map<Long, Stock> stocks = new HashMap<>(Map.of(1L, new Stock(1, "a"), 2L, new Stock(1, "b")));
                    Brand brand;
                    public Product(String name) { brand = new Brand(name); }
                    public String toString() { return stocks + " " + brand; }
                }""");
    }

    @AfterEach
    void destroyManagers() {
        managers.forEach(MurmurCacheManager::destroy);
    }

    @AfterAll
    static void stop() {
        CLIENT.close();
        MURMUR.close();
    }

    /** An application instance with a {@code @Cacheable} method, which builds its result from a database row. */
    private final class Instance {
        private final Cache cache;
        private final IntFunction<Object> method;
        private final boolean isSync;

        Instance(ApplicationVersion version, String serializer, boolean isSync, IntFunction<Object> method) {
            this.cache = open(version, serializer, false);
            this.method = method;
            this.isSync = isSync;
        }

        void assertReads(int row) {
            Object found = isSync ? cache.get(key, () -> load(row)) : lookup(cache);
            if (found == null) {
                cache.put(key, load(row));
            } else {
                assertThat(found).isEqualTo(method.apply(row));
            }
        }

        private Object load(int row) {
            loads++;
            return method.apply(row);
        }
    }

    private Cache open(ApplicationVersion version, String serializer, boolean hasNearCache) {
        MurmurProperties properties = new MurmurProperties();
        properties.setTimeout(Duration.ofSeconds(10));
        properties.setOnFailure(MurmurProperties.OnFailure.FAIL);
        properties.getDefaults().setSerializer(serializer);
        properties.getDefaults().setTimeToLive(Duration.ofDays(1));
        if (hasNearCache) {
            properties.getDefaults().setNearBytes(DataSize.ofMegabytes(1));
        }
        MurmurCacheManager manager = new MurmurCacheManager(CLIENT, properties, version.serializers());
        managers.add(manager);
        return manager.getCache("default");
    }

    private @Nullable Object lookup(Cache cache) {
        return cache.get(key, Object.class);
    }

    private static Object originalOf(int row) {
        return original.product(row, List.of(2L));
    }

    private static Object renamedOf(int row) {
        return renamed.product(row, List.of(2L));
    }

    static Stream<Arguments> deployments() {
        return Stream.of("json", "java")
                .flatMap(serializer -> Stream.of(true, false)
                        .flatMap(isSync -> Stream.of("extended", "renamed", "retyped")
                                .map(change -> Arguments.of(change, serializer, isSync))));
    }

    @ParameterizedTest
    @MethodSource("deployments")
    void versionsStopLoadingAndSeeEachOthersChanges(String change, String serializer, boolean isSync) {
        Instance old = new Instance(original, serializer, isSync, RollingDeploymentTest::originalOf);
        Instance current = switch (change) {
            case "extended" -> new Instance(extended, serializer, isSync, row -> extended.product(List.of(2L), row, 5));
            case "renamed" -> new Instance(renamed, serializer, isSync, RollingDeploymentTest::renamedOf);
            default -> new Instance(retyped, serializer, isSync, row -> retyped.product(row, List.of("S")));
        };
        int expectedLoads = change.equals("extended") ? 2 : 3;
        assertThat(readAlternately(old, current, 1)).isEqualTo(expectedLoads);

        old.cache.put(key, old.method.apply(2));
        assertThat(readAlternately(current, old, 2)).isEqualTo(expectedLoads - 1);
        current.cache.put(key, current.method.apply(3));
        assertThat(readAlternately(old, current, 3)).isLessThan(expectedLoads);
        current.cache.evict(key);
        assertThat(readAlternately(old, current, 4)).isEqualTo(expectedLoads);
    }

    private int readAlternately(Instance first, Instance second, int row) {
        loads = 0;
        for (int i = 0; i < 4; i++) {
            first.assertReads(row);
            second.assertReads(row);
        }
        return loads;
    }

    @Test
    void updateAfterAMissReachesTheOtherVersion() {
        Cache old = open(original, "json", false);
        Cache current = open(renamed, "json", false);
        for (int row = 0; row < 6; row += 2) {
            assertThat(lookup(old)).isNull();
            old.put(key, originalOf(row));
            assertThat(lookup(current)).isNull();
            current.put(key, renamedOf(row + 1));
        }
    }

    @Test
    void concurrentMissesWithANearCacheKeepTheOtherVariant() {
        Cache old = open(original, "json", true);
        Cache current = open(renamed, "json", false);
        old.put(key, originalOf(1));
        assertThat(lookup(current)).isNull();
        current.put(key, renamedOf(1));

        Nodes.await(() -> lookup(old) == null);
        assertThat(lookup(old)).isNull();
        old.put(key, originalOf(1));
        old.put(key, originalOf(1));

        assertThat(lookup(old)).isEqualTo(originalOf(1));
        assertThat(lookup(current)).isEqualTo(renamedOf(1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unknownClassIsKeptNoLongerThanItsTtl(boolean isSync) {
        var stored = CLIENT.cache("default", Codec.string(), Codec.string());
        stored.put(key, "{\"@type\":\"Unknown#0\"}", RequestOptions.defaults().ttl(Duration.ofHours(1)));
        Instance old = new Instance(original, "json", isSync, RollingDeploymentTest::originalOf);
        Instance current = new Instance(renamed, "json", isSync, RollingDeploymentTest::renamedOf);

        assertThat(lookup(old.cache)).isNull();
        assertThat(stored.get(key)).isPresent();
        readAlternately(old, current, 1);

        assertThat(readAlternately(old, current, 1)).isZero();
        assertThat(stored.ttl(key).remaining().orElseThrow()).isLessThan(Duration.ofHours(2));
    }

    @Test
    void putIfAbsentReplacesOnlyAnUndecodableValue() {
        open(original, "json", false).put(key, originalOf(1));
        Cache current = open(renamed, "json", false);

        assertThat(current.putIfAbsent(key, renamedOf(2))).isNull();
        assertThat(requireNonNull(current.putIfAbsent(key, renamedOf(3))).get()).isEqualTo(renamedOf(2));
    }

    @Test
    void valueThatLooksLikeVariantsIsStoredUnchanged() {
        Codec<Object> codec =
                new VariantCodec(Codec.of(text -> Codec.string().encode((String) text), Codec.string()::decode));
        String forged = "{\"@type\":\"variants\"}12345678\0\0\0\1x";

        assertThat(codec.decode(codec.encode(forged))).isEqualTo(forged);
    }

    @ParameterizedTest
    @ValueSource(strings = {"json", "java"})
    void onlyCachesRejectMissingFieldsAtAnyDepth(String name) {
        for (Object value : List.of(originalOf(1), List.of(new HashMap<>(Map.of(1, originalOf(1)))))) {
            byte[] stored = original.serializers().get(name).encode(value);

            assertThat(extended.serializers().get(name).decode(stored))
                    .asString()
                    .contains("[sizes=[2], id=1, cents=0]");
            for (Codec<Object> rejecting : List.of(
                    extended.serializers().getForCache(name),
                    retyped.serializers().getForCache(name),
                    retyped.serializers().get(name))) {
                assertThatThrownBy(() -> rejecting.decode(stored))
                        .hasMessageContaining("the fields of Product have changed");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"json", "java"})
    void oldVersionKeepsFieldsAndClassesThatItDoesNotKnow(String name) {
        Codec<Object> old = oldClass.serializers().get(name);
        Codec<Object> current = newClass.serializers().get(name);
        byte[] stored = current.encode(newClass.product("acme"));

        Runnable product = (Runnable) old.decode(stored);
        assertThat(old.encodeReplacement(product, stored)).isEqualTo(stored);
        product.run();

        assertThat(current.decode(old.encodeReplacement(product, stored)))
                .hasToString("{2=Stock[count=2, shelf=b]} Brand[name=acme]");
        assertThat(current.decode(old.encode(oldClass.product()))).hasToString("{1=Stock[count=1, shelf=null]} null");
        assertThat(oldClass.serializers().getForCache(name).decode(stored))
                .asString()
                .contains("2=Stock[count=1]");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replacementOfLongerLivedValueGetsConfiguredTtl(boolean isSync) {
        var stored = CLIENT.cache("default", Codec.string(), Codec.bytes());
        Instance instance = new Instance(original, "json", isSync, RollingDeploymentTest::originalOf);
        for (RequestOptions expiry : List.of(
                RequestOptions.defaults().noExpiry(), RequestOptions.defaults().ttl(Duration.ofDays(30)))) {
            stored.put(key, new byte[] {1}, expiry);

            instance.assertReads(1);

            assertThat(stored.ttl(key).remaining()).get().matches(ttl -> ttl.toDays() < 2);
        }
    }

    @Test
    void classThatJvmFilterRejectsIsNotInitialized(@TempDir Path folder) {
        ApplicationVersion writer = ApplicationVersion.compile(folder, """
                class Forbidden implements Serializable {}
                public class Product implements Serializable { Object part = new Forbidden(); }""");
        ApplicationVersion reader = ApplicationVersion.compile(folder, """
                class Forbidden implements Serializable { static int initializer = Integer.parseInt("fails"); }
                public class Product implements Serializable { Object part; }""");
        // Both codecs can read this stream, because the client's ignores the fingerprints.
        byte[] stored = writer.serializers().get("java").encode(writer.product());
        ObjectInputFilter.Config.setSerialFilter(ObjectInputFilter.Config.createFilter("!Forbidden"));

        for (Codec<Object> codec : List.of(
                Codec.<Object>javaSerialization(
                        AllowedTypes.of(reader.classes()).withNames(List.of("*"))),
                reader.serializers().get("java"))) {
            assertThatThrownBy(() -> codec.decode(stored)).hasMessageContaining("filter status: REJECTED");
        }
    }
}
