package io.murmur.protocol.wire;

import io.murmur.model.Cell;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.protocol.Failure;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the stored form of a value with tags: the tags with their generations, and the value's kind and bytes.
 * Only coordinators create envelopes. Clients can neither read nor write them.
 */
public final class TagEnvelope {

    /** The failure of a request that would add tags to a Redis collection. */
    public static final Failure.BadRequest COLLECTION_REJECTION =
            new Failure.BadRequest("a Redis collection cannot have tags");

    private TagEnvelope() {}

    /** Returns the stored form of a value. A value without tags and a collection or root are returned unmodified. */
    public static TypedValue wrap(TypedValue value, List<TagGeneration> tags) {
        if (tags.isEmpty() || !(value.isString() || value.isPlaceholder())) {
            return value;
        }
        WireWriter out = new WireWriter();
        TagCodec.write(out, tags);
        out.writeByte(value.kindCode());
        out.writeRaw(value.bytes());
        return new TypedValue(TypedValue.Kind.TAG_ENVELOPE, out.toByteArray());
    }

    /** Returns the tags of a stored cell; empty unless it is an envelope. */
    public static List<TagGeneration> tags(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && isEnvelope(live) ? TagCodec.read(content(live)) : List.of();
    }

    /** Returns a stored cell without its tags. Returns the same object if it has none. */
    public static Cell.Live unwrap(Cell.Live cell) {
        if (!isEnvelope(cell)) {
            return cell;
        }
        WireReader in = content(cell);
        TagCodec.read(in);
        int kindCode = in.readByte();
        byte[] bytes = Arrays.copyOfRange(cell.bytes(), in.position(), cell.bytes().length);
        return cell.withValue(TypedValue.of(kindCode, bytes));
    }

    /** Like {@link #unwrap(Cell.Live)}, but also accepts a tombstone. */
    public static Cell unwrap(Cell cell) {
        return cell instanceof Cell.Live live ? unwrap(live) : cell;
    }

    /** Returns whether a stored cell has tags. */
    public static boolean isEnvelope(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.kind() == TypedValue.Kind.TAG_ENVELOPE;
    }

    private static WireReader content(Cell.Live cell) {
        return new WireReader(cell.bytes());
    }
}
