package io.murmur.spring.serializer;

import static java.util.Objects.requireNonNull;

import io.murmur.client.AllowedTypes;
import io.murmur.client.Codec;
import io.murmur.spring.serializer.JsonForm.Creator;
import io.murmur.spring.serializer.JsonForm.Elements;
import io.murmur.spring.serializer.JsonForm.Fields;
import io.murmur.spring.serializer.JsonForm.Scalar;
import java.io.ByteArrayOutputStream;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;

/**
 * Stores values as JSON that names their classes. Thread-safe.
 *
 * <p>An object starts with the property {@code "@type": "class#fingerprint"}, followed by its fields. Other values are
 * plain JSON if the token or the declared type implies their class, and otherwise the {@code value} property of such an
 * object. A value that has no {@link JsonForm} is embedded in Java serialization.
 *
 * <p>Jackson's data binding is not used, because a cache must return what was stored. Data binding loses the types of
 * map keys, and the fields that have no getter. Of its annotations, only {@code @JsonIgnore} applies, in caches.
 */
final class JsonSerializer implements Codec<Object> {

    private static final String TYPE = "@type";
    private static final String VALUE = "value";

    /** The classes that a JSON token stands for if the declared type is not a scalar. */
    private static final Set<Class<?>> IMPLIED = Set.of(String.class, Boolean.class, Integer.class, ArrayList.class);

    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .build())
            .build();

    private final AllowedTypes allowed;
    private final boolean needsAllFields;
    private final StoredType serialized;
    private final Map<Class<?>, StoredType> byClass = new ConcurrentHashMap<>();
    private final Map<String, StoredType> byTag = new ConcurrentHashMap<>();

    /** An allowed class, with the value of its type property. */
    private record StoredType(Class<?> type, String tag, JsonForm form) {}

    /** Creates a serializer. Unless it needs all fields, those that a stored value lacks get their default values. */
    JsonSerializer(AllowedTypes allowed, boolean needsAllFields) {
        JavaSerializer java = new JavaSerializer(allowed, needsAllFields);
        this.allowed = allowed;
        this.needsAllFields = needsAllFields;
        this.serialized = new StoredType(
                Serializable.class,
                Serializable.class.getName(),
                new Scalar(
                        value -> Base64.getEncoder().encodeToString(java.encode(value)),
                        text -> java.decode(Base64.getDecoder().decode(text))));
    }

    private StoredType storedType(Class<?> type) {
        StoredType known = byClass.get(type);
        return known != null ? known : byClass.computeIfAbsent(type, this::describe);
    }

    private StoredType describe(Class<?> type) {
        allowed.check(type);
        // A session, which tolerates missing fields, is the only copy of its attributes.
        JsonForm form = JsonForms.of(type, needsAllFields);
        if (form == null) {
            return serialized;
        }
        String fingerprint = ClassShape.fingerprint(type);
        return new StoredType(type, fingerprint.isEmpty() ? type.getName() : type.getName() + "#" + fingerprint, form);
    }

    /** Returns this application's version of the class that a tag names. */
    private StoredType resolve(String tag) {
        StoredType stored = byTag.get(tag);
        if (stored == null) {
            stored = byTag.computeIfAbsent(tag.split("#", 2)[0], name -> storedType(allowed.load(name)));
            if (stored.tag().equals(tag)) {
                byTag.put(tag, stored);
            }
        }
        return stored;
    }

    @Override
    public byte[] encode(Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), bytes)) {
            write(out, value, Object.class);
        } catch (StreamConstraintsException e) {
            throw new IllegalArgumentException(
                    "cannot store a " + value.getClass().getTypeName()
                            + " as JSON, because it has a cycle or is nested too deeply; set the serializer property to java",
                    e);
        }
        return bytes.toByteArray();
    }

    private void write(JsonGenerator out, @Nullable Object value, Class<?> declared) {
        if (value == null) {
            out.writeNull();
            return;
        }
        StoredType stored = storedType(JsonForms.storedClass(value, declared));
        if (isImplied(stored, declared)) {
            writeContent(out, value, stored.form());
            return;
        }
        out.writeStartObject().writeStringProperty(TYPE, stored.tag());
        if (!(stored.form() instanceof Fields)) {
            out.writeName(VALUE);
        }
        writeContent(out, value, stored.form());
        out.writeEndObject();
    }

    private static boolean isImplied(StoredType stored, Class<?> declared) {
        return IMPLIED.contains(stored.type())
                || (stored.form() instanceof Scalar
                        && !declared.isInterface()
                        && stored.type() == ClassUtils.resolvePrimitiveIfNecessary(declared));
    }

    private void writeContent(JsonGenerator out, Object value, JsonForm form) {
        if (form instanceof Fields object) {
            object.indexes().forEach((name, index) -> {
                Field field = object.fields().get(index);
                write(out.writeName(name), ReflectionUtils.getField(field, value), field.getType());
            });
        } else if (form instanceof Elements elements) {
            out.writeStartArray();
            for (Object element : elements.split().apply(value)) {
                write(out, element, elements.elementType());
            }
            out.writeEndArray();
        } else if (value instanceof Boolean flag) {
            out.writeBoolean(flag);
        } else if (value instanceof Number number
                && ClassUtils.isPrimitiveWrapper(value.getClass())
                && Double.isFinite(number.doubleValue())) {
            out.writeNumber(number.toString());
        } else {
            out.writeString(((Scalar) form).format().apply(value));
        }
    }

    @Override
    public Object decode(byte[] bytes) {
        try (JsonParser in = JSON.createParser(ObjectReadContext.empty(), bytes)) {
            expect(in.nextToken() != null);
            Object value = read(in, Object.class);
            expect(value != null && in.nextToken() == null);
            return requireNonNull(value);
        } catch (JacksonException e) {
            throw new IllegalArgumentException("a stored value is not valid JSON: " + e.getOriginalMessage(), e);
        }
    }

    private @Nullable Object read(JsonParser in, Class<?> declared) {
        return switch (in.currentToken()) {
            case VALUE_NULL -> null;
            case VALUE_TRUE, VALUE_FALSE -> in.getBooleanValue();
            case START_OBJECT -> readTagged(in);
            case START_ARRAY -> readElements(in, Object.class);
            default -> {
                Class<?> implied = in.hasToken(JsonToken.VALUE_STRING) ? String.class : Integer.class;
                Class<?> type =
                        declared.isAssignableFrom(implied) ? implied : ClassUtils.resolvePrimitiveIfNecessary(declared);
                yield readContent(in, storedType(type).form());
            }
        };
    }

    private Object readTagged(JsonParser in) {
        expect(TYPE.equals(in.nextName()) && in.nextToken() == JsonToken.VALUE_STRING);
        String tag = in.getString();
        StoredType stored = resolve(tag);
        if (stored.form() instanceof Fields object) {
            return readFields(in, stored.type(), object, !tag.equals(stored.tag()));
        }
        expect(VALUE.equals(in.nextName()));
        in.nextToken();
        Object value = readContent(in, stored.form());
        expect(in.nextToken() == JsonToken.END_OBJECT);
        return value;
    }

    private Object readContent(JsonParser in, JsonForm form) {
        if (form instanceof Elements elements) {
            return elements.join().apply(readElements(in, elements.elementType()));
        }
        expect(form instanceof Scalar && in.currentToken().isScalarValue());
        return ((Scalar) form).parse().apply(in.getString());
    }

    private List<Object> readElements(JsonParser in, Class<?> elementType) {
        expect(in.hasToken(JsonToken.START_ARRAY));
        List<Object> elements = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            elements.add(read(in, elementType));
        }
        return elements;
    }

    private Object readFields(JsonParser in, Class<?> type, Fields object, boolean isOtherVersion) {
        @Nullable Object[] values = new Object[object.fields().size()];
        Arrays.fill(values, Creator.MISSING);
        int missing = object.indexes().size();
        boolean hasUnknown = false;
        for (String name = in.nextName(); name != null; name = in.nextName()) {
            Integer index = object.indexes().get(name);
            in.nextToken();
            if (index == null) {
                hasUnknown = true;
                in.skipChildren();
            } else {
                expect(Creator.MISSING.equals(values[index]));
                values[index] = read(in, object.fields().get(index).getType());
                missing--;
            }
        }
        if (needsAllFields && (isOtherVersion || missing > 0)) {
            ClassShape.checkExtended(type, missing > 0, hasUnknown);
        }
        try {
            Object instance = object.creator().create(values);
            if (isOtherVersion) {
                ClassShape.checkElements(instance);
            }
            return instance;
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(
                    "cannot create a " + type.getName() + ": " + Objects.requireNonNullElse(e.getCause(), e), e);
        }
    }

    private static void expect(boolean isWellFormed) {
        if (!isWellFormed) {
            throw new IllegalArgumentException("a stored value was not written by the json serializer");
        }
    }
}
