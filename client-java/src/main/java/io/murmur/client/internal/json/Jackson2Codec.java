package io.murmur.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.murmur.client.Codec;
import io.murmur.client.internal.merge.MissingProperties;
import io.murmur.client.internal.merge.UnknownProperties;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Set;

/** A JSON codec that uses Jackson 2. Thread-safe. */
final class Jackson2Codec<T> implements Codec<T> {

    private final Type type;
    private final ObjectReader reader;
    private final ObjectWriter writer;

    Jackson2Codec(Type type, Object objectMapper) {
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
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot serialize to JSON: " + e.getMessage(), e);
        }
    }

    @Override
    public T decode(byte[] bytes) {
        try {
            return reader.readValue(bytes);
        } catch (IOException e) {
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
            public void writeEndArray() throws IOException {
                boolean isSet = getOutputContext().getCurrentValue() instanceof Set;
                super.writeEndArray();
                if (isSet) {
                    sets.add(getOutputContext().pathAsPointer());
                }
            }
        }) {
            writer.writeValue(generator, key);
            generator.flush();
            return sorted(json.toString(), sets);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot serialize to JSON: " + e.getMessage(), e);
        }
    }

    private byte[] sorted(String json, Set<JsonPointer> sets) throws IOException {
        CanonicalJson out = new CanonicalJson();
        try (JsonParser in = reader.createParser(json)) {
            while (in.nextToken() != null) {
                switch (in.currentToken()) {
                    case START_OBJECT, START_ARRAY -> out.start(in.getText());
                    case END_OBJECT -> out.end("}", true);
                    case END_ARRAY ->
                        out.end("]", sets.contains(in.getParsingContext().pathAsPointer()));
                    case FIELD_NAME -> out.name(in.getText());
                    case VALUE_STRING -> out.string(in.getText());
                    default -> out.literal(in.getText());
                }
            }
        }
        return out.toBytes();
    }
}
