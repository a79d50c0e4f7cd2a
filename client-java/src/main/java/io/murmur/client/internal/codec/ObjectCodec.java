package io.murmur.client.internal.codec;

import io.murmur.client.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.UncheckedIOException;

/**
 * Implements {@link Codec#javaSerialization}: Java serialization with a given class loader. The JVM's deserialization
 * filter (JEP 290) applies.
 */
public final class ObjectCodec<T> implements Codec<T> {

    private final ClassLoader classes;

    public ObjectCodec(ClassLoader classes) {
        this.classes = classes;
    }

    @Override
    public Codec<T> canonical() {
        return new ObjectKeyCodec<>(classes);
    }

    @Override
    public byte[] encode(T value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(value);
        } catch (IOException e) {
            throw new UncheckedIOException("not serializable: " + e.getMessage(), e);
        }
        return bytes.toByteArray();
    }

    @Override
    @SuppressWarnings("unchecked")
    public T decode(byte[] bytes) {
        try (ObjectInputStream in = new ClassLoaderStream(bytes)) {
            return (T) in.readObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("cannot find the class of a stored value: " + e.getMessage(), e);
        }
    }

    private final class ClassLoaderStream extends ObjectInputStream {
        ClassLoaderStream(byte[] bytes) throws IOException {
            super(new ByteArrayInputStream(bytes));
        }

        @Override
        protected Class<?> resolveClass(ObjectStreamClass described) throws IOException, ClassNotFoundException {
            try {
                return Class.forName(described.getName(), false, classes);
            } catch (ClassNotFoundException e) {
                return super.resolveClass(described);
            }
        }
    }
}
