package io.murmur.client.internal.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.client.Codec;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Implements {@link Codec#json}. In keys, the members of objects, maps and sets are sorted. Thread-safe. */
public final class JsonCodec<T> implements Codec<T> {

    private final Class<T> type;
    private final ObjectMapper mapper;

    public JsonCodec(Class<T> type, ObjectMapper mapper) {
        this.type = type;
        this.mapper = mapper;
    }

    @Override
    public byte[] encode(T value) {
        try {
            return mapper.writeValueAsBytes(value);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("cannot serialize to JSON: " + e.getOriginalMessage(), e);
        }
    }

    @Override
    public T decode(byte[] bytes) {
        try {
            return mapper.readValue(bytes, type);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot parse the JSON as " + type.getSimpleName(), e);
        }
    }

    @Override
    public Codec<T> canonical() {
        return Codec.of(this::encodeSorted, this::decode);
    }

    private byte[] encodeSorted(T key) {
        StringWriter json = new StringWriter();
        Set<JsonPointer> sets = new HashSet<>();
        try (JsonGenerator generator = new JsonGeneratorDelegate(mapper.createGenerator(json), false) {
            @Override
            public void writeEndArray() throws IOException {
                boolean isSet = getOutputContext().getCurrentValue() instanceof Set;
                super.writeEndArray();
                if (isSet) {
                    sets.add(getOutputContext().pathAsPointer());
                }
            }
        }) {
            mapper.writeValue(generator, key);
            generator.flush();
            try (JsonParser parser = mapper.createParser(json.toString())) {
                parser.nextToken();
                return sorted(parser, sets).getBytes(StandardCharsets.UTF_8);
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot serialize to JSON: " + e.getMessage(), e);
        }
    }

    /**
     * Consumes the parser's current value or property, and returns it as canonical JSON. Sorts the properties of all
     * objects, and the elements of the arrays whose paths are in {@code sets}.
     */
    private static String sorted(JsonParser parser, Set<JsonPointer> sets) throws IOException {
        JsonToken token = parser.currentToken();
        if (token == JsonToken.FIELD_NAME) {
            String name = quoted(parser.getText());
            parser.nextToken();
            return name + ":" + sorted(parser, sets);
        }
        if (!token.isStructStart()) {
            return token == JsonToken.VALUE_STRING ? quoted(parser.getText()) : parser.getText();
        }
        List<String> members = new ArrayList<>();
        while (!parser.nextToken().isStructEnd()) {
            members.add(sorted(parser, sets));
        }
        if (token == JsonToken.START_OBJECT
                || sets.contains(parser.getParsingContext().pathAsPointer())) {
            Collections.sort(members);
        }
        return token.asString() + String.join(",", members) + parser.getText();
    }

    private static String quoted(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }
}
