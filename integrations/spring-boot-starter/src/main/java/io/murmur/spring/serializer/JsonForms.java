package io.murmur.spring.serializer;

import io.murmur.spring.serializer.JsonForm.Creator;
import io.murmur.spring.serializer.JsonForm.Elements;
import io.murmur.spring.serializer.JsonForm.Fields;
import io.murmur.spring.serializer.JsonForm.Scalar;
import java.io.Serializable;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.objenesis.ObjenesisStd;
import org.springframework.objenesis.instantiator.ObjectInstantiator;
import org.springframework.util.LinkedCaseInsensitiveMap;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/** Selects the {@link JsonForm} of each class. */
@SuppressWarnings("JdkObsolete") // Applications choose the collection classes.
final class JsonForms {

    private static final Set<String> SERIALIZATION_METHODS =
            Set.of("writeObject", "readObject", "writeReplace", "readResolve", "writeExternal");

    private static final Map<Class<?>, JsonForm> BUILT_IN = new HashMap<>();

    static {
        scalar(String.class, text -> text);
        scalar(Boolean.class, Boolean::valueOf);
        scalar(Character.class, text -> text.charAt(0));
        scalar(Byte.class, Byte::valueOf);
        scalar(Short.class, Short::valueOf);
        scalar(Integer.class, Integer::valueOf);
        scalar(Long.class, Long::valueOf);
        scalar(Float.class, Float::valueOf);
        scalar(Double.class, Double::valueOf);
        scalar(BigInteger.class, BigInteger::new);
        scalar(BigDecimal.class, BigDecimal::new);
        scalar(UUID.class, UUID::fromString);
        scalar(URI.class, URI::create);
        scalar(Currency.class, Currency::getInstance);
        scalar(Instant.class, Instant::parse);
        scalar(Duration.class, Duration::parse);
        scalar(Period.class, Period::parse);
        scalar(LocalDate.class, LocalDate::parse);
        scalar(LocalTime.class, LocalTime::parse);
        scalar(LocalDateTime.class, LocalDateTime::parse);
        scalar(OffsetTime.class, OffsetTime::parse);
        scalar(OffsetDateTime.class, OffsetDateTime::parse);
        scalar(ZonedDateTime.class, ZonedDateTime::parse);
        scalar(Year.class, text -> Year.of(Integer.parseInt(text)));
        scalar(YearMonth.class, YearMonth::parse);
        scalar(MonthDay.class, MonthDay::parse);
        scalar(ZoneId.class, ZoneId::of);
        scalar(Date.class, date -> date.toInstant().toString(), text -> Date.from(Instant.parse(text)));
        scalar(byte[].class, Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode);

        elements(
                Optional.class,
                optional -> ((Optional<?>) optional).stream().toList(),
                list -> list.stream().findAny());
        elements(
                OptionalInt.class,
                optional -> optional.stream().boxed().toList(),
                list -> list.stream().mapToInt(Integer.class::cast).findAny());
        elements(
                OptionalLong.class,
                optional -> optional.stream().boxed().toList(),
                list -> list.stream().mapToLong(Long.class::cast).findAny());
        elements(
                OptionalDouble.class,
                optional -> optional.stream().boxed().toList(),
                list -> list.stream().mapToDouble(Double.class::cast).findAny());
        elements(
                Map.Entry.class,
                entry -> Arrays.asList(entry.getKey(), entry.getValue()),
                list -> new SimpleImmutableEntry<>(list.get(0), list.get(1)));

        collection(ArrayList.class, list -> list);
        collection(LinkedList.class, LinkedList::new);
        collection(ArrayDeque.class, ArrayDeque::new);
        collection(CopyOnWriteArrayList.class, CopyOnWriteArrayList::new);
        collection(HashSet.class, HashSet::new);
        collection(LinkedHashSet.class, LinkedHashSet::new);
        collection(TreeSet.class, TreeSet::new);
        collection(EnumSet.class, JsonForms::enumSet);

        map(HashMap.class, HashMap::new);
        map(LinkedHashMap.class, map -> map);
        map(TreeMap.class, TreeMap::new);
        map(ConcurrentHashMap.class, ConcurrentHashMap::new);
        map(EnumMap.class, JsonForms::enumMap);
        map(LinkedCaseInsensitiveMap.class, JsonForms::caseInsensitiveMap);
    }

    private JsonForms() {}

    private static void scalar(Class<?> type, Function<String, Object> parse) {
        scalar(type, Object::toString, parse);
    }

    private static <T> void scalar(Class<T> type, Function<T, String> format, Function<String, Object> parse) {
        BUILT_IN.put(type, new Scalar(value -> format.apply(type.cast(value)), parse));
    }

    private static <T> void elements(
            Class<T> type, Function<T, Collection<?>> split, Function<List<Object>, Object> join) {
        BUILT_IN.put(type, new Elements(Object.class, value -> split.apply(type.cast(value)), join));
    }

    private static void collection(Class<?> type, Function<List<Object>, Object> copy) {
        BUILT_IN.put(type, new Elements(Object.class, value -> (Collection<?>) value, copy));
    }

    private static void map(Class<?> type, Function<Map<Object, Object>, Object> copy) {
        BUILT_IN.put(type, new Elements(Object.class, JsonForms::splitMap, list -> copy.apply(joinMap(list))));
    }

    private static List<?> splitMap(Object map) {
        return ((Map<?, ?>) map)
                .entrySet().stream()
                        .flatMap(entry -> Stream.of(entry.getKey(), entry.getValue()))
                        .toList();
    }

    private static Map<Object, Object> joinMap(List<Object> keysAndValues) {
        Map<Object, Object> map = new LinkedHashMap<>();
        for (int i = 0; i < keysAndValues.size(); i += 2) {
            map.put(keysAndValues.get(i), keysAndValues.get(i + 1));
        }
        return map;
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private static Object enumSet(List constants) {
        return EnumSet.copyOf(constants);
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private static Object enumMap(Map entries) {
        return new EnumMap(entries);
    }

    private static Object caseInsensitiveMap(Map<Object, Object> entries) {
        Map<String, Object> map = new LinkedCaseInsensitiveMap<>();
        entries.forEach((key, value) -> map.put((String) key, value));
        return map;
    }

    /**
     * Returns the class that a value is stored as, or {@code Serializable} if only Java serialization preserves it. A
     * collection becomes a standard one if the application can refer to it only by its interface, like the result of
     * {@code List.of}.
     *
     * @param declared the type of the field or array that holds the value, otherwise {@code Object}
     */
    static Class<?> storedClass(Object value, Class<?> declared) {
        Class<?> type = value.getClass();
        if (value instanceof Enum<?> constant) {
            return constant.getDeclaringClass();
        } else if (value instanceof ZoneId) {
            return ZoneId.class;
        } else if (value instanceof EnumSet<?> set) {
            return set.isEmpty() ? Serializable.class : EnumSet.class;
        } else if ((value instanceof EnumMap<?, ?> map && map.isEmpty())
                || (value instanceof SortedSet<?> sortedSet && sortedSet.comparator() != null)
                || (value instanceof SortedMap<?, ?> sortedMap && sortedMap.comparator() != null)) {
            return Serializable.class;
        }
        Class<?> standard = BUILT_IN.containsKey(type) ? null : standardCollection(value);
        if (standard == null || !declared.isAssignableFrom(standard)) {
            return type;
        }
        boolean isHidden = ClassShape.isJdk(type)
                ? !Modifier.isPublic(type.getModifiers())
                : type.getName().startsWith("kotlin.collections.");
        return isHidden || declared.getPackageName().equals("java.util") ? standard : type;
    }

    private static @Nullable Class<?> standardCollection(Object value) {
        if (value instanceof Set) {
            return value instanceof SortedSet ? TreeSet.class : LinkedHashSet.class;
        } else if (value instanceof Map) {
            return value instanceof SortedMap ? TreeMap.class : LinkedHashMap.class;
        } else if (value instanceof Map.Entry) {
            return Map.Entry.class;
        }
        return value instanceof Collection && !(value instanceof Queue) ? ArrayList.class : null;
    }

    /** Returns the form of a class, or null if its fields are inaccessible or do not describe its instances. */
    static @Nullable JsonForm of(Class<?> type, boolean appliesJsonIgnore) {
        if (BUILT_IN.containsKey(type)) {
            return BUILT_IN.get(type);
        } else if (type.isEnum()) {
            return new Scalar(constant -> ((Enum<?>) constant).name(), name -> enumConstant(type, name));
        } else if (type.isArray()) {
            return arrayForm(type.getComponentType());
        }
        return isPlain(type) ? fieldsForm(type, appliesJsonIgnore) : null;
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private static Object enumConstant(Class type, String name) {
        return Enum.valueOf(type, name);
    }

    private static JsonForm arrayForm(Class<?> elementType) {
        return new Elements(
                elementType,
                array -> IntStream.range(0, Array.getLength(array))
                        .mapToObj(i -> Array.get(array, i))
                        .toList(),
                list -> {
                    Object array = Array.newInstance(elementType, list.size());
                    for (int i = 0; i < list.size(); i++) {
                        Array.set(array, i, list.get(i));
                    }
                    return array;
                });
    }

    /** Returns whether a class is concrete, inherits no state from the JDK, and does not customize serialization. */
    private static boolean isPlain(Class<?> type) {
        return !ClassShape.isJdk(type)
                && !type.isHidden()
                && !Modifier.isAbstract(type.getModifiers())
                && ClassShape.hierarchy(type)
                        .filter(level -> level != Object.class && level != Record.class)
                        .noneMatch(level -> ClassShape.isJdk(level) || customizesSerialization(level));
    }

    private static boolean customizesSerialization(Class<?> type) {
        return Serializable.class.isAssignableFrom(type)
                && Stream.of(type.getDeclaredMethods())
                        .anyMatch(method -> SERIALIZATION_METHODS.contains(method.getName()));
    }

    private static @Nullable JsonForm fieldsForm(Class<?> type, boolean appliesJsonIgnore) {
        List<Field> fields = ClassShape.fields(type);
        Map<String, Integer> indexes = new LinkedHashMap<>();
        for (int index = 0; index < fields.size(); index++) {
            Field field = fields.get(index);
            if (field.isSynthetic() || !field.trySetAccessible()) {
                return null;
            }
            if (appliesJsonIgnore && isIgnored(type, field)) {
                continue;
            }
            // A subclass may declare a field with the same name.
            String qualifier = indexes.containsKey(field.getName())
                    ? field.getDeclaringClass().getName() + "."
                    : "";
            indexes.put(qualifier + field.getName(), index);
        }
        return new Fields(fields, indexes, creator(type, fields));
    }

    /** Returns whether a field or its getter has {@code @JsonIgnore}, which often marks a secret. */
    private static boolean isIgnored(Class<?> type, Field field) {
        String capitalized = StringUtils.capitalize(field.getName());
        Stream<AnnotatedElement> getters = Stream.of(field.getName(), "get" + capitalized, "is" + capitalized)
                .flatMap(name -> Stream.ofNullable(ReflectionUtils.findMethod(type, name)));
        return Stream.concat(Stream.of(field), getters)
                .map(element -> MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY)
                        .get("com.fasterxml.jackson.annotation.JsonIgnore"))
                .anyMatch(annotation -> annotation.isPresent() && annotation.getBoolean("value"));
    }

    /** Uses a record's canonical constructor, and for other classes the no-argument constructor if there is one. */
    private static Creator creator(Class<?> type, List<Field> fields) {
        try {
            if (type.isRecord()) {
                Class<?>[] parameters = fields.stream().map(Field::getType).toArray(Class<?>[]::new);
                Constructor<?> canonical = ReflectionUtils.accessibleConstructor(type, parameters);
                return values -> canonical.newInstance(withDefaults(values, parameters));
            }
            Constructor<?> constructor = ReflectionUtils.accessibleConstructor(type);
            return values -> fill(constructor.newInstance(), fields, values);
        } catch (NoSuchMethodException e) {
            ObjectInstantiator<?> instantiator = new ObjenesisStd(false).getInstantiatorOf(type);
            return values -> fill(instantiator.newInstance(), fields, values);
        }
    }

    private static @Nullable Object[] withDefaults(@Nullable Object[] values, Class<?>[] types) {
        for (int i = 0; i < values.length; i++) {
            if (Creator.MISSING.equals(values[i])) {
                values[i] =
                        types[i] == Optional.class ? Optional.empty() : Array.get(Array.newInstance(types[i], 1), 0);
            }
        }
        return values;
    }

    private static Object fill(Object instance, List<Field> fields, @Nullable Object[] values)
            throws IllegalAccessException {
        for (int i = 0; i < values.length; i++) {
            if (!Creator.MISSING.equals(values[i])) {
                fields.get(i).set(instance, values[i]);
            }
        }
        return instance;
    }
}
