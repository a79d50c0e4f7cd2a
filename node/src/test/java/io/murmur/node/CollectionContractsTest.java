package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.testing.ConcurrentMapTestSuiteBuilder;
import com.google.common.collect.testing.IteratorFeature;
import com.google.common.collect.testing.ListIteratorTester;
import com.google.common.collect.testing.ListTestSuiteBuilder;
import com.google.common.collect.testing.QueueTestSuiteBuilder;
import com.google.common.collect.testing.SetTestSuiteBuilder;
import com.google.common.collect.testing.TestStringListGenerator;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.TestStringQueueGenerator;
import com.google.common.collect.testing.TestStringSetGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.ListFeature;
import com.google.common.collect.testing.features.MapFeature;
import com.google.common.collect.testing.features.SetFeature;
import com.google.common.collect.testing.testers.ListListIteratorTester;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import junit.framework.TestCase;
import junit.framework.TestSuite;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs Guava's tests of the {@code java.util} contracts on the adapters of the collection views. */
@Tag("soak")
class CollectionContractsTest {
    private static final Codec<String> TEXT = Codec.string();

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a");

    private MurmurClient client;
    private Cache<String, String> cache;
    private int keys;

    @SuppressWarnings("NullAway.Init")
    CollectionContractsTest() {}

    @BeforeEach
    void connect() throws Exception {
        client = CLUSTER.get().client();
        cache = client.cache(CLUSTER.newCache(), TEXT, TEXT);
    }

    @AfterEach
    void close() {
        client.close();
    }

    @TestFactory
    DynamicNode concurrentMap() {
        return convert(ConcurrentMapTestSuiteBuilder.using(new TestStringMapGenerator() {
                    @Override
                    protected Map<String, String> create(Map.Entry<String, String>[] entries) {
                        Map<String, String> map =
                                cache.mapView(newKey(), TEXT, TEXT).asMap();
                        Stream.of(entries).forEach(entry -> map.put(entry.getKey(), entry.getValue()));
                        return map;
                    }
                })
                .named("asMap")
                .withFeatures(
                        MapFeature.GENERAL_PURPOSE,
                        MapFeature.ALLOWS_ANY_NULL_QUERIES,
                        CollectionFeature.SUPPORTS_ITERATOR_REMOVE,
                        CollectionSize.ANY)
                .createTestSuite());
    }

    @TestFactory
    DynamicNode set() {
        return convert(SetTestSuiteBuilder.using(new TestStringSetGenerator() {
                    @Override
                    protected Set<String> create(String[] elements) {
                        return filled(cache.setView(newKey(), TEXT).asSet(), elements);
                    }
                })
                .named("asSet")
                .withFeatures(SetFeature.GENERAL_PURPOSE, CollectionFeature.ALLOWS_NULL_QUERIES, CollectionSize.ANY)
                .createTestSuite());
    }

    @TestFactory
    DynamicNode list() {
        return convert(ListTestSuiteBuilder.using(new TestStringListGenerator() {
                    @Override
                    protected List<String> create(String[] elements) {
                        return filled(cache.listView(newKey(), TEXT).asList(), elements);
                    }
                })
                .named("asList")
                .withFeatures(ListFeature.GENERAL_PURPOSE, CollectionFeature.ALLOWS_NULL_QUERIES, CollectionSize.ANY)
                .suppressing(ListListIteratorTester.getListIteratorFullyModifiableMethod())
                .createTestSuite());
    }

    /** Replaces the suite's test of all sequences of four calls, which creates tens of thousands of lists. */
    @Test
    void listIteratorHandlesAllSequencesOfThreeCalls() {
        String[] elements = {"a", "b", "c"};
        new ListIteratorTester<String>(3, List.of("x"), IteratorFeature.MODIFIABLE, List.of(elements), 1) {
            private List<String> list = List.of();

            @Override
            protected ListIterator<String> newTargetIterator() {
                list = filled(cache.listView(newKey(), TEXT).asList(), elements);
                return list.listIterator(1);
            }

            @Override
            protected void verify(List<String> expected) {
                assertThat(list.toArray()).isEqualTo(expected.toArray());
            }
        }.test();
    }

    @TestFactory
    DynamicNode queue() {
        return convert(QueueTestSuiteBuilder.using(new TestStringQueueGenerator() {
                    @Override
                    protected Queue<String> create(String[] elements) {
                        return filled(cache.listView(newKey(), TEXT).asDeque(), elements);
                    }
                })
                .named("asDeque")
                .withFeatures(
                        CollectionFeature.GENERAL_PURPOSE,
                        CollectionFeature.KNOWN_ORDER,
                        CollectionFeature.ALLOWS_NULL_QUERIES,
                        CollectionSize.ANY)
                .createTestSuite());
    }

    /** Guava has no tests for deques, so this calls each further method on a deque of the JDK too. */
    @Test
    void dequeBehavesLikeLinkedBlockingDeque() {
        List<Method> methods = Stream.of(BlockingDeque.class.getMethods())
                .filter(method -> method.getName().matches(".*(First|Last).*|push|pop|put|offer|poll|take"))
                .toList();
        for (Method method : methods) {
            // Nothing would wake a call of take on an empty deque.
            for (int size = method.getName().startsWith("take") ? 4 : 0; size <= 4; size += 4) {
                String[] elements = Arrays.copyOf(new String[] {"a", "b", "a", "c"}, size);
                assertThat(outcome(method, filled(cache.listView(newKey(), TEXT).asDeque(), elements)))
                        .as("%s on %d elements", method, size)
                        .isEqualTo(outcome(method, filled(new LinkedBlockingDeque<>(), elements)));
            }
        }
        assertThat(methods).hasSizeGreaterThan(25);
    }

    private static String outcome(Method method, BlockingDeque<String> deque) {
        Map<Class<?>, Object> samples =
                Map.of(Object.class, "a", long.class, 1L, TimeUnit.class, TimeUnit.MILLISECONDS);
        try {
            return method.invoke(
                            deque,
                            Stream.of(method.getParameterTypes())
                                    .map(samples::get)
                                    .toArray()) + " " + deque;
        } catch (ReflectiveOperationException e) {
            return Objects.requireNonNull(e.getCause()).getClass() + " " + deque;
        }
    }

    private String newKey() {
        return "collection-" + keys++;
    }

    private static <C extends Collection<String>> C filled(C collection, String[] elements) {
        collection.addAll(Arrays.asList(elements));
        return collection;
    }

    /** Converts a test or suite of JUnit 3. */
    @SuppressWarnings("JdkObsolete") // Guava builds suites of JUnit 3.
    private static DynamicNode convert(junit.framework.Test test) {
        return test instanceof TestSuite suite
                ? DynamicContainer.dynamicContainer(
                        suite.getName(),
                        Collections.list(suite.tests()).stream().map(CollectionContractsTest::convert))
                : DynamicTest.dynamicTest(test.toString(), ((TestCase) test)::runBare);
    }
}
