package io.murmur.client.internal.merge;

import static io.murmur.model.Checks.checkArgument;
import static java.io.ObjectStreamConstants.STREAM_MAGIC;
import static java.io.ObjectStreamConstants.STREAM_VERSION;
import static java.io.ObjectStreamConstants.TC_ARRAY;
import static java.io.ObjectStreamConstants.TC_BLOCKDATA;
import static java.io.ObjectStreamConstants.TC_BLOCKDATALONG;
import static java.io.ObjectStreamConstants.TC_CLASS;
import static java.io.ObjectStreamConstants.TC_CLASSDESC;
import static java.io.ObjectStreamConstants.TC_ENDBLOCKDATA;
import static java.io.ObjectStreamConstants.TC_ENUM;
import static java.io.ObjectStreamConstants.TC_LONGSTRING;
import static java.io.ObjectStreamConstants.TC_NULL;
import static java.io.ObjectStreamConstants.TC_OBJECT;
import static java.io.ObjectStreamConstants.TC_PROXYCLASSDESC;
import static java.io.ObjectStreamConstants.TC_REFERENCE;
import static java.io.ObjectStreamConstants.TC_STRING;
import static java.io.ObjectStreamConstants.baseWireHandle;
import static java.util.Objects.requireNonNull;

import io.murmur.client.internal.merge.StreamPart.Descriptor;
import io.murmur.client.internal.merge.StreamPart.StreamField;
import io.murmur.client.internal.merge.ValueNode.Kind;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the stream protocol of the Java Object Serialization Specification, chapter 6. It loads no classes.
 * The codec has already validated the input.
 */
final class ObjectStreamFormat implements ValueFormat {

    static final byte FIRST_BYTE = (byte) (STREAM_MAGIC >> Byte.SIZE);

    private static final int HEADER = STREAM_MAGIC << Short.SIZE | STREAM_VERSION;

    @Override
    public ValueNode parse(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        expect(in.getInt() == HEADER);
        ValueNode root = new Input(in).read();
        expect(!in.hasRemaining());
        return root;
    }

    @Override
    public byte[] write(ValueNode root, Map<ValueNode, ValueNode> successors) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeInt(HEADER);
            new Output(out, successors).write(root);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static void expect(boolean isSupported) {
        checkArgument(isSupported, "unsupported Java serialization stream");
    }

    private static boolean isString(int tag) {
        return tag == TC_STRING || tag == TC_LONGSTRING;
    }

    private static final class Input {
        private final ByteBuffer in;
        private final List<@Nullable Object> handles = new ArrayList<>();

        /** The objects and arrays that enclose the current position. */
        private final Set<StreamPart> open = new HashSet<>();

        Input(ByteBuffer in) {
            this.in = in;
        }

        StreamPart read() {
            int start = in.position();
            int tag = in.get();
            return switch (tag) {
                case TC_NULL -> leaf(Kind.SCALAR, tag, start, 0);
                case TC_STRING -> register(leaf(Kind.SCALAR, tag, start, in.getChar()));
                case TC_LONGSTRING -> register(leaf(Kind.SCALAR, tag, start, in.getLong()));
                case TC_BLOCKDATA -> leaf(Kind.BLOCK, tag, start, Byte.toUnsignedInt(in.get()));
                case TC_BLOCKDATALONG -> leaf(Kind.BLOCK, tag, start, in.getInt());
                case TC_REFERENCE -> {
                    StreamPart part = (StreamPart) readHandle();
                    yield open.contains(part) ? new StreamPart(Kind.SCALAR, "", tag, null, part) : part;
                }
                default -> {
                    expect(tag == TC_OBJECT || tag == TC_ARRAY || tag == TC_ENUM || tag == TC_CLASS);
                    yield readInstance(tag, requireNonNull(readDescriptor()));
                }
            };
        }

        private StreamPart readInstance(int tag, Descriptor type) {
            int start = in.position();
            int elementSize =
                    tag == TC_ARRAY ? StreamPart.primitiveSize(type.name().charAt(1)) : 0;
            if (tag == TC_ENUM) {
                int handle = reserveHandle();
                StreamPart constant = new StreamPart(Kind.SCALAR, read().label(), tag, type, null);
                handles.set(handle, constant);
                return constant;
            } else if (elementSize > 0) {
                String content = text(start, (long) elementSize * in.getInt());
                return register(new StreamPart(Kind.SCALAR, content, tag, type, null));
            }
            StreamPart part =
                    register(new StreamPart(ValueNode.kindOfClass(type.name()), type.name(), tag, type, null));
            open.add(part);
            if (tag == TC_OBJECT) {
                for (Descriptor level : type.levels()) {
                    readLevel(level, part.properties());
                }
            } else if (tag == TC_ARRAY) {
                for (int remaining = in.getInt(); remaining > 0; remaining--) {
                    part.elements().add(read());
                }
            }
            open.remove(part);
            return part;
        }

        private void readLevel(Descriptor level, Map<String, ValueNode> properties) {
            Map<String, StreamPart> values = new LinkedHashMap<>();
            for (StreamField field : level.fields()) {
                int size = StreamPart.primitiveSize(field.typeCode());
                StreamPart value = size == 0 ? read() : leaf(Kind.SCALAR, field.typeCode(), in.position(), size);
                values.put(level.prefix() + field.name(), value);
            }
            // The stream lacks the order of declaration. A string is the likeliest field to identify its object.
            values.entrySet().stream()
                    .sorted(Comparator.comparing(
                            field -> !isString(field.getValue().tag())))
                    .forEach(field -> properties.put(field.getKey(), field.getValue()));
            if (level.hasCustomData()) {
                properties.put(level.prefix(), readCustomData());
            }
        }

        private ValueNode readCustomData() {
            ValueNode data = new ValueNode(Kind.CONTAINER, "");
            while (in.get(in.position()) != TC_ENDBLOCKDATA) {
                data.elements().add(read());
            }
            in.get();
            return data;
        }

        private @Nullable Descriptor readDescriptor() {
            int tag = in.get();
            if (tag == TC_NULL || tag == TC_REFERENCE) {
                return tag == TC_NULL ? null : (Descriptor) readHandle();
            }
            expect(tag == TC_CLASSDESC || tag == TC_PROXYCLASSDESC);
            int handle = reserveHandle();
            int start = in.position();
            String name = tag == TC_CLASSDESC ? readName() : "";
            int flags = 0;
            if (tag == TC_CLASSDESC) {
                in.getLong(); // The serialVersionUID stays in the header.
                flags = in.get();
            } else {
                for (int interfaces = in.getInt(); interfaces > 0; interfaces--) {
                    readName();
                }
            }
            String header = text(start, 0);
            List<StreamField> fields = tag == TC_CLASSDESC ? readFields() : List.of();
            Descriptor type = new Descriptor(name, header, flags, fields, readCustomData(), readDescriptor());
            handles.set(handle, type);
            return type;
        }

        private List<StreamField> readFields() {
            List<StreamField> fields = new ArrayList<>();
            for (int remaining = in.getShort(); remaining > 0; remaining--) {
                StreamField field = new StreamField((char) in.get(), readName());
                if (StreamPart.primitiveSize(field.typeCode()) == 0) {
                    read(); // Readers use their own class's declared type.
                }
                fields.add(field);
            }
            return fields;
        }

        private Object readHandle() {
            return requireNonNull(handles.get(in.getInt() - baseWireHandle));
        }

        private int reserveHandle() {
            handles.add(null);
            return handles.size() - 1;
        }

        private StreamPart register(StreamPart part) {
            handles.add(part);
            return part;
        }

        private String readName() {
            int length = in.getChar();
            return text(in.position(), length);
        }

        private StreamPart leaf(Kind kind, int tag, int start, long unreadBytes) {
            return new StreamPart(kind, text(start, unreadBytes), tag, null, null);
        }

        /** Skips some bytes, and returns all from {@code start} up to the new position. */
        private String text(int start, long unreadBytes) {
            expect(unreadBytes >= 0 && unreadBytes <= in.remaining());
            in.position(in.position() + (int) unreadBytes);
            return new String(in.array(), in.arrayOffset() + start, in.position() - start, StandardCharsets.ISO_8859_1);
        }
    }

    /** Writes nodes. Objects of one class that have different fields get separate descriptors. */
    private static final class Output {
        private static final String OBJECT_TYPE = "Ljava/lang/Object;";

        private final DataOutputStream out;
        private final Map<ValueNode, ValueNode> successors;
        private final Map<Object, Integer> handles = new HashMap<>();

        Output(DataOutputStream out, Map<ValueNode, ValueNode> successors) {
            this.out = out;
            this.successors = successors;
        }

        void write(ValueNode node) throws IOException {
            StreamPart part = (StreamPart) node;
            StreamPart target = part.target();
            Descriptor type = part.descriptor();
            if (target != null) {
                write(successors.getOrDefault(target, target));
            } else if (!writeReference(part)) {
                if (type != null) {
                    out.write(part.tag());
                    writeDescriptor(type, part);
                }
                if (type != null || isString(part.tag())) {
                    assignHandle(part);
                }
                writeContent(part);
            }
        }

        private void writeContent(StreamPart part) throws IOException {
            if (!part.hasParts()) {
                out.writeBytes(part.label());
                if (part.tag() == TC_ENUM) {
                    assignHandle(new Object()); // For the constant's name.
                }
            } else if (part.tag() == TC_ARRAY) {
                out.writeInt(part.elements().size());
                writeAll(part.elements());
            } else if (part.tag() == TC_OBJECT) {
                for (Descriptor level : requireNonNull(part.descriptor()).levels()) {
                    for (StreamField field : fieldsOf(level, part)) {
                        write(requireNonNull(part.properties().get(level.prefix() + field.name())));
                    }
                    if (level.hasCustomData()) {
                        writeCustomData(requireNonNull(part.properties().get(level.prefix())));
                    }
                }
            }
        }

        /** Returns the fields that an object has for one of its classes, with the primitive ones first. */
        private static List<StreamField> fieldsOf(Descriptor level, ValueNode object) {
            String prefix = level.prefix();
            List<StreamField> fields = new ArrayList<>();
            object.properties().forEach((name, value) -> {
                if (name.startsWith(prefix) && value instanceof StreamPart part) {
                    char code = StreamPart.primitiveSize(part.tag()) > 0 ? (char) part.tag() : StreamPart.OBJECT_CODE;
                    fields.add(new StreamField(code, name.substring(prefix.length())));
                }
            });
            fields.sort(Comparator.comparing((StreamField field) -> field.typeCode() == StreamPart.OBJECT_CODE)
                    .thenComparing(StreamField::name));
            return fields;
        }

        private void writeDescriptor(@Nullable Descriptor type, ValueNode object) throws IOException {
            if (type == null) {
                out.write(TC_NULL);
                return;
            }
            Object identity = List.of(
                    type.header(),
                    type.levels().stream().map(level -> fieldsOf(level, object)).toList());
            if (writeReference(identity)) {
                return;
            }
            assignHandle(identity);
            out.write(type.name().isEmpty() ? TC_PROXYCLASSDESC : TC_CLASSDESC);
            out.writeBytes(type.header());
            if (!type.name().isEmpty()) {
                writeFields(fieldsOf(type, object));
            }
            writeCustomData(type.annotation());
            writeDescriptor(type.parent(), object);
        }

        private void writeFields(List<StreamField> fields) throws IOException {
            out.writeShort(fields.size());
            for (StreamField field : fields) {
                out.write(field.typeCode());
                out.writeShort(field.name().length());
                out.writeBytes(field.name());
                if (field.typeCode() == StreamPart.OBJECT_CODE && !writeReference(OBJECT_TYPE)) {
                    assignHandle(OBJECT_TYPE);
                    out.write(TC_STRING);
                    out.writeUTF(OBJECT_TYPE);
                }
            }
        }

        private void writeCustomData(ValueNode data) throws IOException {
            writeAll(data.elements());
            out.write(TC_ENDBLOCKDATA);
        }

        private void writeAll(List<ValueNode> nodes) throws IOException {
            for (ValueNode node : nodes) {
                write(node);
            }
        }

        /** Writes a reference if the item has been written before, and returns whether it has. */
        private boolean writeReference(Object item) throws IOException {
            Integer handle = handles.get(item);
            if (handle != null) {
                out.write(TC_REFERENCE);
                out.writeInt(baseWireHandle + handle);
            }
            return handle != null;
        }

        private void assignHandle(Object item) {
            handles.put(item, handles.size());
        }
    }
}
