package io.murmur.protocol.wire;

import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Elements.KeyEffect;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import java.util.Arrays;
import java.util.List;

/** Encodes and decodes operations on collections and their results. */
public final class ViewCodec {
    private static final List<ViewOperation.Opcode> TYPES = List.of(ViewOperation.Opcode.values());
    private static final List<KeyEffect> EFFECTS = List.of(KeyEffect.values());

    /** A scan may return more elements than were requested. */
    private static final int MAX_RESULT_ELEMENTS = 1 << 20;

    private ViewCodec() {}

    /** Encodes a result, which replicas store to answer retries. */
    public static byte[] encodeResult(ClientReply.Result result) {
        WireWriter out = new WireWriter();
        ClientCodec.writeResult(out, result);
        return out.toByteArray();
    }

    /** Decodes the output of {@link #encodeResult}. */
    public static ClientReply.Result decodeResult(byte[] encoded) {
        return ClientCodec.readResult(new WireReader(encoded));
    }

    static void write(WireWriter out, ViewOperation operation) {
        out.writeVarint(TYPES.indexOf(operation.type()));
        write(out, operation.elements(), ViewOperation.MAX_ELEMENTS);
        operation.parameters().forEach(out::writeVarint);
    }

    static void write(WireWriter out, Elements result) {
        out.writeVarint(result.number());
        write(out, result.elements(), MAX_RESULT_ELEMENTS);
        write(out, result.effect());
    }

    static void write(WireWriter out, KeyEffect effect) {
        out.writeVarint(EFFECTS.indexOf(effect));
    }

    static KeyEffect readEffect(WireReader in) {
        return EFFECTS.get(in.readCount(EFFECTS.size() - 1));
    }

    private static void write(WireWriter out, List<ViewElement> elements, int max) {
        out.writeCount(elements.size(), max);
        for (ViewElement element : elements) {
            FieldCodec.writeValue(out, element.name());
            FieldCodec.writeBoolean(out, element.value() != null);
            if (element.value() != null) {
                FieldCodec.writeValue(out, element.value());
            }
            out.writeVarint(element.number());
        }
    }

    static ViewOperation readOperation(WireReader in) {
        ViewOperation.Opcode type = TYPES.get(in.readCount(TYPES.size() - 1));
        List<ViewElement> elements = FieldCodec.readList(in, ViewOperation.MAX_ELEMENTS, ViewCodec::readElement);
        long[] parameters = new long[type.parameterCount()];
        Arrays.setAll(parameters, ignored -> in.readVarint());
        return ViewOperation.of(type, elements, parameters);
    }

    static Elements readElements(WireReader in) {
        return new Elements(
                in.readVarint(), FieldCodec.readList(in, MAX_RESULT_ELEMENTS, ViewCodec::readElement), readEffect(in));
    }

    private static ViewElement readElement(WireReader in) {
        return new ViewElement(
                FieldCodec.readValue(in), in.readBoolean() ? FieldCodec.readValue(in) : null, in.readVarint());
    }
}
