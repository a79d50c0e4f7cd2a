package io.murmur.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.CacheDescription;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.spring.MurmurProperties;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.data.redis.autoconfigure.DataRedisProperties;
import org.springframework.boot.session.autoconfigure.SessionProperties;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.mock.web.MockServletContext;
import org.springframework.web.context.support.AnnotationConfigWebApplicationContext;

/**
 * Compiles every Java sample in the README, the tutorial and the guides, and runs it against an embedded node. A sample
 * cannot opt out. Errors have the line numbers of the Markdown file.
 *
 * <ul>
 *   <li>A sample is a sequence of statements, unless a line starts with an annotation, {@code public} or {@code class}.
 *       It then declares beans of a Spring application, and each method is invoked. An argument is the fixture's
 *       field with the name of the parameter.
 *   <li>Undeclared variables, types and imports come from the page's fixture in {@link Pages}, or from {@link Page}.
 *   <li>Samples are independent. Each starts with an empty {@code default} cache, and must terminate.
 *   <li>{@code 127.0.0.1:7101} stands for the node, and {@code a.example.com:7101} for a {@link SecureNode}.
 * </ul>
 *
 * <p>The samples of Spring and Hibernate properties are checked too. {@code KafkaConnectTest} runs those of Kafka.
 */
@Timeout(120)
@Tag("slow")
class GuideSamplesTest {

    /** The resources of the running sample, newest first. */
    static final Deque<AutoCloseable> RESOURCES = new ArrayDeque<>();

    private static final Map<String, Class<?>> SPRING_PROPERTIES = Map.of(
            "spring.murmur", MurmurProperties.class,
            "spring.data.redis", DataRedisProperties.class,
            "spring.session", SessionProperties.class,
            "server", ServerProperties.class);

    private static EmbeddedMurmur node;
    private static EmbeddedMurmur secureNode;
    private static URLClassLoader classes;
    private static KeyStore keyStore;

    @EnableCaching
    @EnableAutoConfiguration(
            excludeName = {"org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration"})
    static class Application {}

    static EmbeddedMurmur node() {
        return node;
    }

    /** Returns the key and certificate of the secure node. */
    static KeyStore keyStore() {
        return keyStore;
    }

    @BeforeAll
    static void startNodesAndCompile(@TempDir Path folder) throws Exception {
        node = EmbeddedMurmur.startWithRedisPort();
        secureNode = SecureNode.start(folder);
        keyStore = KeyStore.getInstance(folder.resolve("a.p12").toFile(), SecureNode.PASSWORD.toCharArray());
        List<String> arguments =
                new ArrayList<>(List.of("-proc:none", "-parameters", "-cp", System.getProperty("java.class.path")));
        for (Sample sample : javaSamples().toList()) {
            String source = sample.source()
                    .replace("127.0.0.1:7101", node.address())
                    .replace("a.example.com:7101", secureNode.address())
                    .replace("ca.pem", folder.resolve("ca.pem").toString());
            arguments.add(Files.writeString(folder.resolve(sample.className() + ".java"), source)
                    .toString());
        }
        classes = new URLClassLoader(new URL[] {folder.toUri().toURL()}, Page.class.getClassLoader());
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new));
        assertThat(status)
                .as("%s", errors.toString(StandardCharsets.UTF_8).replace(folder + "/", ""))
                .isZero();
    }

    @AfterEach
    void cleanUp() throws Exception {
        while (!RESOURCES.isEmpty()) {
            RESOURCES.pop().close();
        }
        try (MurmurClient client = node.client()) {
            client.cache("default", Codec.bytes(), Codec.bytes()).clear();
            client.listCaches().stream()
                    .map(CacheDescription::name)
                    .filter(name -> !name.equals("default"))
                    .forEach(client::dropCache);
        }
    }

    @AfterAll
    static void stopNodes() throws IOException {
        node.close();
        secureNode.close();
        classes.close();
    }

    static Stream<Sample> javaSamples() throws IOException {
        return Sample.all().filter(Sample::isJava);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("javaSamples")
    void javaSampleRuns(Sample sample) throws Exception {
        Class<? extends Page> type = classes.loadClass(sample.className()).asSubclass(Page.class);
        Page fixture = type.getConstructor().newInstance();
        if (sample.isDeclarations()) {
            runAsBeans(fixture);
        } else {
            type.getMethod("run").invoke(fixture);
        }
        fixture.verify();
    }

    private static void runAsBeans(Page fixture) throws ReflectiveOperationException {
        Class<?>[] beans = Stream.concat(
                        Stream.of(fixture.getClass()),
                        Arrays.stream(fixture.getClass().getDeclaredClasses()))
                .filter(type -> !type.isRecord() && !type.isInterface())
                .toArray(Class<?>[]::new);
        AnnotationConfigWebApplicationContext context = Page.closeLater(new AnnotationConfigWebApplicationContext());
        Map<String, Object> settings = Map.of(
                "spring.murmur.seeds",
                node.address(),
                "spring.murmur.timeout",
                "20s",
                "spring.murmur.on-failure",
                "fail");
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", settings));
        context.setServletContext(new MockServletContext());
        context.setClassLoader(classes);
        context.register(beans);
        context.register(Application.class);
        context.refresh();
        for (Class<?> bean : beans) {
            for (Method method : bean.getDeclaredMethods()) {
                if (!Modifier.isPrivate(method.getModifiers()) && !method.isAnnotationPresent(Bean.class)) {
                    List<Object> arguments = new ArrayList<>();
                    for (Parameter parameter : method.getParameters()) {
                        arguments.add(
                                fixture.getClass().getField(parameter.getName()).get(fixture));
                    }
                    method.setAccessible(true);
                    method.invoke(context.getBean(bean), arguments.toArray());
                }
            }
        }
    }

    @Test
    void noJavaSampleIsLabelledAsAnotherLanguage() throws IOException {
        assertThat(Sample.all())
                .filteredOn(
                        sample -> !sample.isJava() && !Set.of("sh", "sql", "js").contains(sample.language()))
                .noneMatch(sample -> sample.code().contains(");"));
    }

    static Stream<Sample> springSamples() throws IOException {
        Pattern property = Pattern.compile("(?m)^(spring|server)[.:]");
        return Sample.all()
                .filter(sample ->
                        !sample.isJava() && property.matcher(sample.code()).find());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("springSamples")
    void springBindsEveryProperty(Sample sample) throws IOException {
        Properties properties = properties(sample);
        Binder binder = new Binder(new MapConfigurationPropertySource(properties));
        SPRING_PROPERTIES.forEach((prefix, type) -> {
            binder.bind(prefix, Bindable.of(type), new NoUnboundElementsBindHandler(BindHandler.DEFAULT));
            properties.keySet().removeIf(name -> name.toString().startsWith(prefix + "."));
        });
        assertThat(properties).as("properties with an unknown prefix").isEmpty();
    }

    static Stream<Sample> hibernateSamples() throws IOException {
        return Sample.all()
                .filter(sample ->
                        sample.language().equals("properties") && sample.code().contains("hibernate."));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("hibernateSamples")
    void hibernateConnectsToTheNode(Sample sample) throws IOException {
        Properties properties = properties(sample);
        properties.replaceAll((name, value) -> value.toString().endsWith(":7101") ? node.address() : value);
        properties.setProperty("hibernate.connection.url", "jdbc:h2:mem:");

        new org.hibernate.cfg.Configuration()
                .addProperties(properties)
                .buildSessionFactory()
                .close();

        assertThat(Page.closeLater(node.client()).describeCache("hibernate")).isPresent();
    }

    private static Properties properties(Sample sample) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(sample.code()));
        return properties;
    }
}
