package io.murmur.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Codec;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.cache.support.NullValue;

class NullValueCodecTest {

    private final Codec<Object> codec =
            new NullValueCodec(Codec.of(value -> ((String) value).getBytes(UTF_8), bytes -> new String(bytes, UTF_8)));

    @Test
    void noSerializedValueIsReadAsNull() {
        String encodedNull = new String(codec.encode(NullValue.INSTANCE), UTF_8);

        for (Object value : List.of(NullValue.INSTANCE, "", encodedNull, encodedNull + "\0", encodedNull + " text")) {
            assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
        }
    }
}
