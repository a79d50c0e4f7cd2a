package io.murmur.client.internal.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.murmur.client.Codec;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the class names that the default mappers of both Jackson versions accept. */
class JsonTypeNamesTest {

    private static final AtomicBoolean IS_MARKER_INITIALIZED = new AtomicBoolean();

    private final List<Codec<Holder>> codecs = List.of(
            JsonCodecs.of(Holder.class, Jackson2Defaults.newMapper()),
            JsonCodecs.of(Holder.class, Jackson3Defaults.newMapper()));

    static final class Marker {
        static {
            IS_MARKER_INITIALIZED.set(true);
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    interface Shape {}

    record Circle(int radius) implements Shape {}

    record Holder(
            Shape shape,
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Object any,
            Class<?> type,
            Map<Class<?>, String> byType) {}

    @Test
    void readsSubtypesOfTheDeclaredTypeAndJdkValues() {
        Holder holder =
                new Holder(new Circle(1), new HashMap<>(Map.of("a", 1)), LocalDate.class, Map.of(int.class, "number"));

        codecs.forEach(codec -> assertThat(codec.decode(codec.encode(holder))).isEqualTo(holder));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'@class': 'java.lang.ThreadLocal'}",
                "['[Ljava.lang.ThreadLocal;', [{}]]",
                "['java.util.ArrayList<java.lang.ThreadLocal>', [{}]]",
                "['java.util.ArrayList<java.util.ArrayList<java.lang.ThreadLocal>>', [[{}]]]"
            })
    void constructsNoJdkClassThatIsNoValue(String json) {
        byte[] stored = ("{'any': " + json + "}").replace('\'', '"').getBytes(UTF_8);

        for (Codec<Holder> codec : codecs) {
            assertThatThrownBy(() -> codec.decode(stored))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("java.lang.ThreadLocal is neither a value nor a collection");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'shape': {'@class': 'MARKER'}}",
                "{'any': {'@class': 'MARKER'}}",
                "{'any': ['[LMARKER;', [{}]]}",
                "{'any': ['java.util.ArrayList<MARKER>', [{}]]}",
                "{'type': 'MARKER'}",
                "{'byType': {'MARKER': ''}}"
            })
    void runsNoCodeOfAnotherClass(String json) {
        byte[] stored = json.replace('\'', '"')
                .replace("MARKER", Marker.class.getName())
                .getBytes(UTF_8);

        for (Codec<Holder> codec : codecs) {
            assertThatThrownBy(() -> codec.decode(stored))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll("$Marker is not allowed", "murmur.allowed-types");
            assertThat(IS_MARKER_INITIALIZED).isFalse();
        }
    }
}
