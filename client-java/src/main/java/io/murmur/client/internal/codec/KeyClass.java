package io.murmur.client.internal.codec;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.Serializable;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether instances of one class may appear in a serialized cache key. Rejects classes whose equal instances
 * could serialize to different bytes. Thread-safe.
 */
final class KeyClass {

    /** The JDK classes whose serialized form depends only on the state that {@code equals} compares. */
    private static final Pattern JDK_VALUES = Pattern.compile("java\\.(time\\..*|math\\..*"
            + "|lang\\.(Boolean|Character|Byte|Short|Integer|Long|Float|Double|String)"
            + "|util\\.(UUID|Locale|Currency|Date)|sql\\.Timestamp|net\\.URI)");

    /** The libraries whose collections are known to have no state other than their members. */
    private static final Pattern COLLECTION_LIBRARIES =
            Pattern.compile("(java\\.util|kotlin\\.collections|com\\.google\\.common\\.collect)\\..*");

    private static final PerClass<KeyClass> CLASSES = new PerClass<>(KeyClass::new);

    private final Class<?> type;
    private final boolean mayBeCollection;
    private final boolean hasReadResolve;
    private final List<Field> fields = new ArrayList<>();
    private final @Nullable String defect;

    /** The fields that {@code equals} has not yet been seen to compare. */
    private final Set<Field> unverified = ConcurrentHashMap.newKeySet();

    private KeyClass(Class<?> type) {
        this.type = type;
        mayBeCollection = COLLECTION_LIBRARIES.matcher(type.getName()).matches()
                && !JDK_VALUES.matcher(type.getName()).matches();
        hasReadResolve = hierarchy()
                .flatMap(level -> Stream.of(level.getDeclaredMethods()))
                .anyMatch(method -> method.getName().equals("readResolve"));
        for (Class<?> level : hierarchy().filter(level -> !isJdk(level)).toList()) {
            for (Field field : level.getDeclaredFields()) {
                if (ObjectStreamClass.lookupAny(level).getField(field.getName()) != null) {
                    fields.add(field);
                }
            }
        }
        defect = findDefect();
        // readResolve may return a shared instance, which checkFields must not modify.
        if (!hasReadResolve) {
            fields.stream().filter(Field::trySetAccessible).forEach(unverified::add);
        }
    }

    static KeyClass of(Object part) {
        return CLASSES.get(part.getClass());
    }

    private Stream<Class<?>> hierarchy() {
        return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass);
    }

    private static boolean isJdk(Class<?> type) {
        return type.getName().startsWith("java.") || type.getName().startsWith("sun.");
    }

    private static boolean isCollection(Class<?> type) {
        return Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
    }

    private @Nullable String findDefect() {
        if (isCollection(type)) {
            return "equal collections may have different bytes; copy it into a List, Set or Map of java.util";
        }
        if (!Serializable.class.isAssignableFrom(type)) {
            return "it is not serializable; let it implement Serializable";
        }
        if (isJdk(type) && !JDK_VALUES.matcher(type.getName()).matches()) {
            return "equal objects may have different bytes; convert it to a string, a record or a java.time value";
        }
        for (Field field : fields) {
            if (isCollection(field.getType())
                    && Stream.of(ArrayList.class, LinkedHashSet.class, LinkedHashMap.class)
                            .noneMatch(field.getType()::isAssignableFrom)) {
                return "its field '" + field.getName() + "' must be declared as a List, Set or Map";
            }
        }
        return null;
    }

    /**
     * Returns {@code part} if it is a supported library collection, the resolved collection if it is the serialization
     * proxy of one, and otherwise null.
     */
    @Nullable
    Object asCollection(Object part) {
        if (mayBeCollection && isCollection(type)) {
            return part;
        }
        return mayBeCollection && hasReadResolve ? copy(part) : null;
    }

    /** Throws an {@link IllegalArgumentException} if no instance of this class can be part of a key. */
    void checkClass() {
        if (defect != null) {
            throw rejection(defect);
        }
    }

    /**
     * Throws an {@link IllegalArgumentException} if an object within a key serializes its hash code, or a field that
     * {@code equals} ignores. Detects an ignored field by clearing it in a copy and comparing the two objects.
     */
    void checkFields(Object part) {
        try {
            for (Field field : List.copyOf(unverified)) {
                if (isHashCode(part, field)) {
                    throw rejection("its field '" + field.getName() + "' holds its hash code, which may differ "
                            + "between JVMs; declare the field transient");
                }
                if (Objects.equals(field.get(part), defaultValue(field))) {
                    continue;
                }
                Object copy = copy(part);
                if (!part.equals(copy)) {
                    // The object is compared by identity, so equals cannot reveal ignored fields.
                    return;
                }
                if (isEqualWithout(field, part, copy)) {
                    throw rejection("equals ignores its field '" + field.getName() + "'; declare the field "
                            + "transient, or use only the identifying fields as the key");
                }
                unverified.remove(field);
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private boolean isHashCode(Object part, Field field) throws IllegalAccessException {
        // hashCode() is called first, because it may set the field.
        return fields.size() > 1
                && field.getName().toLowerCase(Locale.ROOT).contains("hash")
                && Objects.equals(part.hashCode(), field.get(part));
    }

    private static @Nullable Object defaultValue(Field field) {
        return Array.get(Array.newInstance(field.getType(), 1), 0);
    }

    private boolean isEqualWithout(Field field, Object part, Object copy) {
        try {
            if (type.isRecord()) {
                return part.equals(recordWithout(field, copy));
            }
            field.set(copy, defaultValue(field));
            return part.equals(copy);
        } catch (ReflectiveOperationException | RuntimeException e) {
            // equals or the constructor requires the field.
            return false;
        }
    }

    private Object recordWithout(Field cleared, Object record) throws ReflectiveOperationException {
        Map<String, @Nullable Object> values = new HashMap<>();
        for (Field field : fields) {
            values.put(field.getName(), field.equals(cleared) ? defaultValue(field) : field.get(record));
        }
        List<RecordComponent> components = List.of(type.getRecordComponents());
        Constructor<?> constructor = type.getDeclaredConstructor(
                components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new));
        constructor.setAccessible(true);
        return constructor.newInstance(components.stream()
                .map(component -> values.get(component.getName()))
                .toArray());
    }

    private Object copy(Object part) {
        Map<String, Class<?>> classes = new HashMap<>();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes) {
            @Override
            protected void annotateClass(Class<?> written) {
                classes.put(written.getName(), written);
            }
        }) {
            out.writeObject(part);
            out.flush();
            ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())) {
                @Override
                protected Class<?> resolveClass(ObjectStreamClass described) {
                    return Objects.requireNonNull(classes.get(described.getName()));
                }
            };
            // These bytes never left this method, so the JVM's filter for untrusted input does not apply.
            in.setObjectInputFilter(info -> ObjectInputFilter.Status.ALLOWED);
            return in.readObject();
        } catch (IOException | ClassNotFoundException e) {
            throw rejection(
                    "it cannot be copied by serialization (" + e + "); let all its parts implement Serializable");
        }
    }

    IllegalArgumentException rejection(String reason) {
        return new IllegalArgumentException("a cache key cannot contain a " + type.getTypeName() + ": " + reason);
    }
}
