package io.murmur.client.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.murmur.client.Codec;
import io.murmur.client.GenericType;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link Codec#json} with both Jackson versions, with each one alone, and with neither. */
class JsonCodecsTest {

    private static <T> List<Codec<T>> bothVersions(Type type) {
        return List.of(
                JsonCodecs.of(type, Jackson2Defaults.newMapper()), JsonCodecs.of(type, Jackson3Defaults.newMapper()));
    }

    private static void assertInterchangeable(Type type, Object value) {
        List<Codec<Object>> codecs = bothVersions(type);
        for (Codec<Object> writer : codecs) {
            for (Codec<Object> reader : codecs) {
                assertThat(reader.decode(writer.encode(value))).isEqualTo(value);
                assertThat(reader.decode(writer.canonical().encode(value))).isEqualTo(value);
            }
        }
        assertSameKey(codecs, value);
    }

    private static void assertSameKey(List<Codec<Object>> codecs, Object key) {
        assertThat(Codec.string().decode(codecs.get(0).canonical().encode(key)))
                .isEqualTo(Codec.string().decode(codecs.get(1).canonical().encode(key)));
    }

    @Test
    void preservesTimeValuesWithTheirZones() {
        ZonedDateTime time = ZonedDateTime.parse("2026-10-25T02:30:00.000000001+01:00[Europe/Paris]");
        for (Object value : List.of(
                time,
                time.toInstant(),
                time.toLocalDate(),
                time.toLocalTime(),
                time.toLocalDateTime(),
                time.toOffsetDateTime(),
                OffsetTime.from(time),
                Year.of(5),
                YearMonth.from(time),
                MonthDay.from(time),
                time.getMonth(),
                time.getDayOfWeek(),
                time.getOffset(),
                Duration.ofNanos(-1),
                Period.ofDays(3),
                Date.from(Instant.EPOCH))) {
            assertInterchangeable(value.getClass(), value);
        }
        assertInterchangeable(
                JsonCodecs.typeOf(new GenericType<Map<ZonedDateTime, Map<Month, ZoneId>>>() {}),
                Map.of(time, Map.of(Month.MAY, time.getZone())));
    }

    @Test
    void bothVersionsAgreeOnOtherJdkValues() {
        for (Object value : List.of(
                Locale.forLanguageTag("zh-Hant-TW"),
                Locale.ROOT,
                new UUID(1, 2),
                URI.create("a:/b"),
                Currency.getInstance("EUR"),
                new java.sql.Timestamp(1),
                new java.sql.Date(1),
                new byte[] {-1},
                'c',
                2e23,
                Float.NaN,
                new BigDecimal("1E+3"))) {
            assertInterchangeable(value.getClass(), value);
        }
        assertInterchangeable(
                JsonCodecs.typeOf(new GenericType<Map<Date, Map<Size, Map<Locale, Long>>>>() {}),
                Map.of(Date.from(Instant.EPOCH), Map.of(Size.SMALL, Map.of(Locale.UK, 1L))));
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Card.class))
    private sealed interface Payment {}

    private record Card(BigDecimal amount) implements Payment {}

    private enum Size {
        SMALL;

        @Override
        public String toString() {
            return "S";
        }
    }

    private record Order<T>(
            T id,
            Optional<List<Payment>> payments,
            OptionalLong version,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Set<String>> tags,
            Size size) {}

    @Test
    void handlesOptionalsAndGenericTypes() {
        List<Payment> payments = List.of(new Card(new BigDecimal("1.10")));

        assertInterchangeable(JsonCodecs.typeOf(new GenericType<List<Payment>>() {}), payments);
        assertInterchangeable(JsonCodecs.typeOf(new GenericType<Optional<Long>>() {}), Optional.empty());
        assertInterchangeable(
                JsonCodecs.typeOf(new GenericType<List<Order<Long>>>() {}),
                List.of(
                        new Order<>(
                                1L,
                                Optional.of(payments),
                                OptionalLong.of(2),
                                Optional.of(new LinkedHashSet<>(List.of("b/\\\n😀", "a"))),
                                Size.SMALL),
                        new Order<>(2L, Optional.empty(), OptionalLong.empty(), Optional.empty(), Size.SMALL)));
    }

    /** An immutable bean with names that the two versions treat differently by default. */
    public static final class Link {
        private final String host;
        private final int xPort;

        public Link(String host, int port) {
            this.host = host;
            this.xPort = port;
        }

        public String getHost() {
            return host;
        }

        public int getPort() {
            return xPort;
        }

        public int getXPort() {
            return xPort;
        }

        public String getURL() {
            return host + ":" + xPort;
        }
    }

    @Test
    void ignoresUnknownPropertiesAndUsesConstructorParameterNames() {
        for (Codec<Link> codec : JsonCodecsTest.<Link>bothVersions(Link.class)) {
            assertThat(codec.decode(Codec.string().encode("{\"host\":\"a\",\"port\":1,\"added\":[]}"))
                            .getURL())
                    .isEqualTo("a:1");
        }
        assertSameKey(bothVersions(Link.class), new Link("a", 1));
    }

    @Test
    void usesTheApplicationsMapper() {
        assertThat(Codec.json(Size.class, new com.fasterxml.jackson.databind.ObjectMapper())
                        .encode(Size.SMALL))
                .asString()
                .isEqualTo("\"SMALL\"");
        assertThat(Codec.json(Size.class, new tools.jackson.databind.ObjectMapper())
                        .encode(Size.SMALL))
                .asString()
                .isEqualTo("\"S\"");
        assertThatThrownBy(() -> Codec.json(Size.class, "mapper")).hasMessageContaining("must be an ObjectMapper");
    }

    @Test
    <T> void rejectsTypeVariables() {
        assertThatThrownBy(() -> Codec.json(new GenericType<List<? extends T[]>>() {}))
                .hasMessageContaining("type variables");
    }

    @Test
    void applicationCompilesWithoutJacksonAndRunsWithEitherVersion(@TempDir Path folder) throws Exception {
        Path source = Files.writeString(folder.resolve("App.java"), """
                import io.murmur.client.*;
                import java.time.Instant;
                import java.util.*;

                public class App implements java.util.concurrent.Callable<Object> {
                    public Object call() {
                        Codec.class.getDeclaredMethods();
                        var codec = Codec.json(new GenericType<Set<Optional<Instant>>>() {});
                        return codec.decode(codec.canonical().encode(Set.of(Optional.of(Instant.EPOCH))));
                    }
                }
                """);
        String client = Path.of(location(Codec.class).toURI()).toString();
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-cp", client, source.toString()))
                .isZero();

        assertThat(run(
                        folder,
                        JsonInclude.class,
                        com.fasterxml.jackson.core.JsonParser.class,
                        com.fasterxml.jackson.databind.ObjectMapper.class))
                .isEqualTo(run(
                        folder,
                        JsonInclude.class,
                        tools.jackson.core.JsonParser.class,
                        tools.jackson.databind.ObjectMapper.class))
                .isEqualTo(Set.of(Optional.of(Instant.EPOCH)));
        assertThatThrownBy(() -> run(folder))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("add the dependency");
    }

    /** Runs the application with only the client and the libraries that contain the given classes. */
    private static Object run(Path application, Class<?>... libraries) throws Exception {
        URL[] classPath = Stream.concat(
                        Stream.of(application.toUri().toURL(), location(Codec.class)),
                        Stream.of(libraries).map(JsonCodecsTest::location))
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
            return ((Callable<?>) loader.loadClass("App").getConstructor().newInstance()).call();
        }
    }

    private static URL location(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }
}
