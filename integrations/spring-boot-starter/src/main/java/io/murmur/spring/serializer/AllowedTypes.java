package io.murmur.spring.serializer;

import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.util.LinkedCaseInsensitiveMap;

/** The allow-list of classes in stored values. A class is checked by name, before it is loaded. Immutable. */
final class AllowedTypes {

    /** The JDK's value types and collections, and the classes in their serialized forms. */
    private static final Pattern JDK_TYPES = Pattern.compile(
            "java\\.(lang|math|time(\\.\\w+)?|util(\\.concurrent(\\.\\w+)?)?)\\.[\\w$]+"
                    + "|java\\.(net\\.URI|io\\.Serializable|sql\\.(Date|Time|Timestamp))|sun\\.util\\.calendar\\.ZoneInfo|\\[+[ZBCSIJFD]");

    private static final Pattern OBJECT_ARRAY = Pattern.compile("^\\[+L(.*);$");

    private final ClassLoader classLoader;
    private final List<String> names;

    AllowedTypes(ClassLoader classLoader, Collection<String> names) {
        this.classLoader = classLoader;
        // Spring JDBC returns rows in this map class.
        this.names = Stream.concat(names.stream(), Stream.of(LinkedCaseInsensitiveMap.class.getName()))
                .map(name -> name.replaceFirst("\\.\\**$", "").replace('$', '.'))
                .toList();
    }

    /** Throws an {@link IllegalArgumentException} unless the class with this binary name is allowed. */
    void check(String className) {
        String element = OBJECT_ARRAY.matcher(className).replaceFirst("$1");
        String path = element.replace('$', '.') + ".";
        if (names.stream().noneMatch(name -> name.equals("*") || path.startsWith(name + "."))
                && !JDK_TYPES.matcher(element).matches()) {
            throw new IllegalArgumentException("the class " + element + " is not allowed in stored values; "
                    + "add it or its package to spring.murmur.allowed-types");
        }
    }

    /**
     * Loads a class without initializing it.
     *
     * @throws IllegalArgumentException if the class is not allowed or does not exist
     */
    Class<?> load(String className) {
        check(className);
        try {
            return Class.forName(className, false, classLoader);
        } catch (ClassNotFoundException | NoClassDefFoundError e) {
            throw new IllegalArgumentException("cannot find the class " + className + " of a stored value", e);
        }
    }
}
