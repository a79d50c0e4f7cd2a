package io.murmur.client.internal.json;

import io.murmur.client.Codec;
import io.murmur.client.internal.merge.MissingProperties;
import io.murmur.client.internal.merge.UnknownProperties;
import java.io.StringWriter;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;

/** A JSON codec that uses Jackson 3. Thread-safe. */
final class Jackson3Codec<T> implements Codec<T> {

    private final Type type;
    private final ObjectReader reader;
    private final ObjectWriter writer;

    Jackson3Codec(Type type, Object objectMapper) {
        ObjectMapper mapper = (ObjectMapper) objectMapper;
        JavaType resolved = mapper.constructType(type);
        this.type = type;
        this.reader = mapper.readerFor(resolved);
        // Polymorphic elements need the generic type. With a plain class, it would hide the properties of subclasses.
        this.writer = type instanceof Class ? mapper.writer() : mapper.writerFor(resolved);
    }

    @Override
    public byte[] encode(T value) {
        try {
            return writer.writeValueAsBytes(value);
        } catch (JacksonException e) {
            throw new IllegalArgumentException("cannot serialize to JSON: " + e.getMessage(), e);
        }
    }

    @Override
    public T decode(byte[] bytes) {
        try {
            return reader.readValue(bytes);
        } catch (JacksonException e) {
            throw new IllegalArgumentException(
                    "cannot parse the JSON as " + type.getTypeName() + ": " + e.getMessage(), e);
        }
    }

    @Override
    public byte[] encodeReplacement(T value, byte[] stored) {
        return UnknownProperties.encodeReplacement(this, value, stored);
    }

    @Override
    public boolean isComplete(T decoded, byte[] stored) {
        return MissingProperties.isComplete(this, decoded, stored);
    }

    @Override
    public Codec<T> canonical() {
        return Codec.of(this::encodeSorted, this::decode);
    }

    private byte[] encodeSorted(T key) {
        StringWriter json = new StringWriter();
        Set<JsonPointer> sets = new HashSet<>();
        try (JsonGenerator generator = new JsonGeneratorDelegate(writer.createGenerator(json), false) {
            @Override
            public JsonGenerator writeEndArray() {
                boolean isSet = streamWriteContext().currentValue() instanceof Set;
                super.writeEndArray();
                if (isSet) {
                    sets.add(streamWriteContext().pathAsPointer());
                }
                return this;
            }
        }) {
            writer.writeValue(generator, key);
            generator.flush();
            return sorted(json.toString(), sets);
        } catch (JacksonException e) {
            throw new IllegalArgumentException("cannot serialize to JSON: " + e.getMessage(), e);
        }
    }

    private byte[] sorted(String json, Set<JsonPointer> sets) {
        CanonicalJson out = new CanonicalJson();
        try (JsonParser in = reader.createParser(json)) {
            while (in.nextToken() != null) {
                switch (in.currentToken()) {
                    case START_OBJECT, START_ARRAY -> out.start(in.getString());
                    case END_OBJECT -> out.end("}", true);
                    case END_ARRAY ->
                        out.end("]", sets.contains(in.streamReadContext().pathAsPointer()));
                    case PROPERTY_NAME -> out.name(in.getString());
                    case VALUE_STRING -> out.string(in.getString());
                    default -> out.literal(in.getString());
                }
            }
        }
        return out.toBytes();
    }
}
