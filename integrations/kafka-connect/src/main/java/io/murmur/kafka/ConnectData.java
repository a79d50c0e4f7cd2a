package io.murmur.kafka;

import io.murmur.client.Codec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;

/** Keys and values as Connect's converters give them, with a schema or without. */
final class ConnectData {

    private static final Codec<Object> JSON = Codec.json(Object.class);

    private ConnectData() {}

    /** Returns a field of a struct or a map; null when there is none. */
    static @Nullable Object field(@Nullable Object data, String name) {
        if (data instanceof Struct struct) {
            // Struct.get would answer a column's default for a NULL.
            return struct.schema().field(name) == null ? null : struct.getWithoutDefault(name);
        }
        return data instanceof Map<?, ?> map ? map.get(name) : null;
    }

    /** Returns bytes as they are, text in UTF-8, and all else as JSON. */
    static byte[] bytes(Object data) {
        if (data instanceof ByteBuffer buffer) {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.duplicate().get(bytes);
            return bytes;
        }
        if (data instanceof String text) {
            return Codec.string().encode(text);
        }
        return data instanceof byte[] bytes ? bytes : JSON.encode(Objects.requireNonNull(plain(data)));
    }

    private static @Nullable Object plain(@Nullable Object data) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        if (data instanceof Struct struct) {
            struct.schema().fields().forEach(field -> fields.put(field.name(), plain(field(struct, field.name()))));
            return fields;
        }
        if (data instanceof Map<?, ?> map) {
            map.forEach((name, value) -> fields.put(String.valueOf(name), plain(value)));
            return fields;
        }
        if (data instanceof List<?> list) {
            List<@Nullable Object> items = new ArrayList<>();
            list.forEach(item -> items.add(plain(item)));
            return items;
        }
        return data;
    }
}
