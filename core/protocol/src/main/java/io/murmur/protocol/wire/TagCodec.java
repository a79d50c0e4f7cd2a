package io.murmur.protocol.wire;

import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.protocol.schema.Wire;
import java.util.List;

/** Encodes and decodes invalidation tags, in messages and in stored values. */
public final class TagCodec {

    private TagCodec() {}

    /** Writes at most {@link TagGeneration#MAX_PER_ENTRY} tags with their generations. */
    public static void write(WireWriter out, List<TagGeneration> tags) {
        out.writeCount(tags.size(), TagGeneration.MAX_PER_ENTRY);
        for (int i = 0; i < tags.size(); i++) {
            writeTag(out, tags.get(i).tag());
            out.writeLong(tags.get(i).generation());
        }
    }

    /** Reads the output of {@link #write}. */
    @Wire.Reader
    public static List<TagGeneration> read(WireReader in) {
        int count = in.readCount(TagGeneration.MAX_PER_ENTRY);
        if (count == 0) {
            return List.of();
        }
        TagGeneration[] tags = new TagGeneration[count];
        for (int i = 0; i < count; i++) {
            tags[i] = new TagGeneration(readTag(in), in.readLong());
        }
        return List.of(tags);
    }

    static void writeTag(WireWriter out, String tag) {
        out.writeText(tag, TagRecord.MAX_TAG_BYTES);
    }

    @Wire.Reader("tag")
    static String readTag(WireReader in) {
        String tag = in.readText(TagRecord.MAX_TAG_BYTES);
        MalformedException.check(
                TagRecord.isValidTag(tag), "a tag must be 1 to " + TagRecord.MAX_TAG_BYTES + " bytes of UTF-8");
        return tag;
    }
}
