package io.murmur.protocol.schema;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the type code of a message, or of another record that implements a sealed interface. The build generates the
 * codec from the record, so <b>the order of components and of enum constants is part of the wire format</b>.
 *
 * <p>A record is encoded as its components, each according to its type:
 *
 * <ul>
 *   <li>{@code boolean}: one byte.
 *   <li>{@code long}: a varint, unless it is {@link Fixed}. A component named {@code id} is always fixed, and one named
 *       {@code deadlineNanos} is sent as the remaining time.
 *   <li>{@code int}: a varint up to its {@link Max}, unless it is {@link Fixed}.
 *   <li>{@code byte[]}, {@code String}: the length up to its {@link Max}, and the bytes or UTF-8.
 *   <li>An enum: the ordinal as a varint, unless it is {@link Fixed}.
 *   <li>A list: the {@link Size}, and the elements. The component's other annotations apply to each element.
 *   <li>A sealed interface: the type code in one byte, and the record.
 *   <li>A nullable type or an {@code Optional}: a boolean, and the value if there is one.
 * </ul>
 *
 * <p>A {@link Reader} overrides these rules. A missing bound or a duplicate code fails the build. If a constructor
 * throws {@link IllegalArgumentException}, the input is rejected as malformed.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Wire {
    /** The type code, 0 to 127. */
    int value();

    /** The maximum of a non-negative {@code int}, or the maximum length of an array or a string in bytes. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    @interface Max {
        int value();
    }

    /** The maximum length of human-readable text in bytes. The sender truncates longer text instead of failing. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    @interface Truncated {
        int value();
    }

    /** The maximum number of elements in a list. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    @interface Size {
        int value();
    }

    /** Selects a fixed width: eight bytes for a {@code long}, four for an {@code int}, and one for an enum. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    @interface Fixed {}

    /** Selects the {@link Reader} with this name. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    @interface As {
        String value();
    }

    /**
     * Registers a static method {@code readX} as the decoder of its return type. The encoder is the method
     * {@code writeX(out, value, ...)} of the same class; without one, nothing is written. A method
     * {@code readOptionalX} decodes the nullable type, and has the same encoder.
     *
     * <p>Arguments are passed by parameter name: {@code in}, {@code header}, or an earlier component
     * of the enclosing record. The unnamed reader of a record may instead take that record's first components. These
     * are then encoded as usual, and the two methods handle only the rest.
     */
    @Target(ElementType.METHOD)
    @interface Reader {
        /** The name by which {@link As} selects this reader, or empty to use it for every value of the type. */
        String value() default "";
    }

    /**
     * Generates a class in the package of the annotated one. It has {@code readMessage} and {@code writeMessage}, and
     * such a pair for each record and sealed interface that they use, for example {@code readClientReplyResult}.
     */
    @Target(ElementType.TYPE)
    @interface Generate {
        /** The simple name of the generated class. */
        String name();

        /** The sealed interfaces of all messages. */
        Class<?>[] messages();

        /** Further types, whose generated methods only handwritten code calls. */
        Class<?>[] parts();

        /** The classes with {@link Reader} methods, including those generated in other modules. */
        Class<?>[] readers();
    }
}
