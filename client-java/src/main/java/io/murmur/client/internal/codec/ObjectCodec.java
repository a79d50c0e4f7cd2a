package io.murmur.client.internal.codec;

import io.murmur.client.AllowedTypes;
import io.murmur.client.Codec;
import io.murmur.client.internal.merge.MissingProperties;
import io.murmur.client.internal.merge.UnknownProperties;
import java.io.ByteArrayOutputStream;
import java.io.Externalizable;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputFilter;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Codec#javaSerialization}: Java serialization of the allowed classes. The JVM's deserialization
 * filter (JEP 290) applies.
 */
public final class ObjectCodec<T> implements Codec<T> {

    private final AllowedTypes allowed;

    public ObjectCodec(AllowedTypes allowed) {
        this.allowed = allowed;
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
        return new ObjectKeyCodec<>(allowed);
    }

    @Override
    public byte[] encode(T value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        List<Class<?>> written = new ArrayList<>();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes) {
            @Override
            protected void annotateClass(Class<?> type) {
                written.add(type);
            }
        }) {
            out.writeObject(value);
        } catch (IOException e) {
            throw new UncheckedIOException("not serializable: " + e.getMessage(), e);
        }
        // Check afterwards, because a stream that fails also serializes its own exception.
        written.forEach(allowed::check);
        return bytes.toByteArray();
    }

    @Override
    public T decode(byte[] bytes) {
        try {
            try {
                return read(new AllowedClassStream(bytes, allowed));
            } catch (InvalidClassException e) {
                return read(new ChangedClassStream(bytes));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ClassNotFoundException e) {
            throw AllowedClassStream.failure(e);
        }
    }

    @SuppressWarnings("unchecked")
    private T read(AllowedClassStream stream) throws IOException, ClassNotFoundException {
        try (stream) {
            return (T) stream.readValue();
        }
    }

    /** Asks a deserialization filter about a class alone. */
    private record ClassInfo(Class<?> serialClass, long arrayLength, long depth, long references, long streamBytes)
            implements ObjectInputFilter.FilterInfo {}

    /**
     * Accepts another version of a class that declares no {@code serialVersionUID}, if the stream has all its fields.
     * Otherwise two versions of an application could not read each other's values after any change of the class.
     */
    private final class ChangedClassStream extends AllowedClassStream {
        private boolean isInDescriptor;
        private String lastText = "";
        private @Nullable ObjectStreamClass changed;

        ChangedClassStream(byte[] bytes) throws IOException {
            super(bytes, allowed);
        }

        @Override
        protected ObjectStreamClass readClassDescriptor() throws IOException, ClassNotFoundException {
            isInDescriptor = true;
            ObjectStreamClass stored = super.readClassDescriptor();
            isInDescriptor = false;
            if (changed != null) {
                for (ObjectStreamField field : changed.getFields()) {
                    if (stored.getField(field.getName()) == null) {
                        throw new InvalidClassException(
                                stored.getName(),
                                "the stored value lacks the field '" + field.getName()
                                        + "', and the class declares no serialVersionUID");
                    }
                }
            }
            changed = null;
            return stored;
        }

        @Override
        public String readUTF() throws IOException {
            lastText = super.readUTF();
            return lastText;
        }

        /** Reads a number. In a class descriptor, it is the {@code serialVersionUID}, and follows the class's name. */
        @Override
        public long readLong() throws IOException {
            long stored = super.readLong();
            ObjectStreamClass local = isInDescriptor ? unversionedClass(lastText) : null;
            if (local == null || local.getSerialVersionUID() == stored) {
                return stored;
            }
            changed = local;
            return local.getSerialVersionUID();
        }

        private @Nullable ObjectStreamClass unversionedClass(String name) {
            try {
                Class<?> type = load(name);
                boolean isVersioned = Externalizable.class.isAssignableFrom(type)
                        || Stream.of(type.getDeclaredFields())
                                .anyMatch(field -> field.getName().equals("serialVersionUID"));
                return isVersioned || isRejected(type) ? null : ObjectStreamClass.lookup(type);
            } catch (ClassNotFoundException e) {
                return null;
            }
        }

        /** Applies the filter early, because computing a {@code serialVersionUID} runs the static initializer. */
        private boolean isRejected(Class<?> type) {
            ObjectInputFilter filter = getObjectInputFilter();
            return filter != null
                    && filter.checkInput(new ClassInfo(type, -1, 1, 0, 0)) == ObjectInputFilter.Status.REJECTED;
        }
    }
}
