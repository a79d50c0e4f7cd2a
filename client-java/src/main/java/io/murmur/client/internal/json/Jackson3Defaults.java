package io.murmur.client.internal.json;

import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.std.FromStringDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializerBase;

/** The default Jackson 3 mapper, which must write the same JSON as {@link Jackson2Defaults}. */
final class Jackson3Defaults {

    static final DefaultMappers MAPPERS = new DefaultMappers(Jackson3Defaults::newMapper);

    private Jackson3Defaults() {}

    static ObjectMapper newMapper() {
        return JsonMapper.builderWithJackson2Defaults()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .enable(MapperFeature.DETECT_PARAMETER_NAMES)
                .polymorphicTypeValidator(new Jackson3TypeValidator())
                .addModule(textModule())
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
        module.addKeySerializer(format.type(), new ValueSerializer<T>() {
            @Override
            public void serialize(T key, JsonGenerator out, SerializationContext context) {
                out.writeName(format.printer().apply(key));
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
