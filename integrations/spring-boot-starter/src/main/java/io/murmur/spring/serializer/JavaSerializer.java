package io.murmur.spring.serializer;

import io.murmur.client.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Java serialization with an allow-list, and with a fingerprint in each class descriptor. Plain serialization would
 * set a new field or record component to zero or null. The JVM's deserialization filter also applies. Thread-safe.
 */
final class JavaSerializer implements Codec<Object> {

    private final AllowedTypes allowed;
    private final Map<String, Class<?>> classes = new ConcurrentHashMap<>();

    JavaSerializer(AllowedTypes allowed) {
        this.allowed = allowed;
    }

    @Override
    public byte[] encode(Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes) {
            @Override
            protected void annotateClass(Class<?> type) throws IOException {
                // After a failure, the stream serializes its own IOException, which must not be masked.
                if (!IOException.class.isAssignableFrom(type)) {
                    allowed.check(type.getName());
                }
                writeUTF(ClassShape.fingerprint(type));
            }
        }) {
            out.writeObject(value);
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "cannot store a " + value.getClass().getTypeName()
                            + " with Java serialization; all its parts must implement Serializable: " + e,
                    e);
        }
        return bytes.toByteArray();
    }

    @Override
    public Object decode(byte[] bytes) {
        try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes)) {
            @Override
            protected Class<?> resolveClass(ObjectStreamClass descriptor) throws IOException {
                Class<?> type = classes.computeIfAbsent(descriptor.getName(), allowed::load);
                ClassShape.check(type, readUTF());
                return type;
            }

            @Override
            protected Class<?> resolveProxyClass(String[] interfaces) throws IOException, ClassNotFoundException {
                Stream.of(interfaces).forEach(allowed::check);
                return super.resolveProxyClass(interfaces);
            }
        }) {
            return in.readObject();
        } catch (IOException | ClassNotFoundException e) {
            throw new IllegalArgumentException("cannot deserialize a stored value: " + e, e);
        }
    }
}
