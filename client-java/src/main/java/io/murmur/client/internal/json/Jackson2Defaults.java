package io.murmur.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.FromStringDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializerBase;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.LRUMap;
import com.fasterxml.jackson.databind.util.LookupCache;
import java.io.IOException;

/** The default Jackson 2 mapper, which needs only {@code jackson-databind} to match {@link Jackson3Defaults}. */
final class Jackson2Defaults {

    static final DefaultMappers MAPPERS = new DefaultMappers(Jackson2Defaults::newMapper);

    private Jackson2Defaults() {}

    static ObjectMapper newMapper() {
        return JsonMapper.builder()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .enable(MapperFeature.USE_STD_BEAN_NAMING)
                // The default factory has one cache of types for the whole JVM.
                .typeFactory(TypeFactory.defaultInstance()
                        .withCache((LookupCache<Object, JavaType>) new LRUMap<Object, JavaType>(16, 200)))
                .polymorphicTypeValidator(new Jackson2TypeValidator())
                .addModules(textModule(), new Jackson2Backports())
                .build();
    }

    private static SimpleModule textModule() {
        SimpleModule module = new SimpleModule("murmur-text");
        TextType.ALL.forEach(format -> add(module, format));
        return module;
    }

    private static <T> void add(SimpleModule module, TextType<T> format) {
        module.addSerializer(format.type(), new ToStringSerializerBase(format.type()) {
            @Override
            public String valueToString(Object value) {
                return format.printer().apply(format.type().cast(value));
            }
        });
        module.addKeySerializer(format.type(), new JsonSerializer<T>() {
            @Override
            public void serialize(T key, JsonGenerator out, SerializerProvider context) throws IOException {
                out.writeFieldName(format.printer().apply(key));
            }
        });
        module.addDeserializer(format.type(), new FromStringDeserializer<T>(format.type()) {
            @Override
            protected T _deserialize(String text, DeserializationContext context) {
                return format.parser().apply(text);
            }
        });
        module.addKeyDeserializer(format.type(), new KeyDeserializer() {
            @Override
            public Object deserializeKey(String key, DeserializationContext context) {
                return format.parser().apply(key);
            }
        });
    }
}
