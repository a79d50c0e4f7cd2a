package io.murmur.storage.legacy;

/** Recognizes the files of format 7 that differ from the current ones. */
public final class Format7 {

    /** The magic of a manifest. Its body does not repeat the magic. */
    public static final long MANIFEST_MAGIC = 0x4D75_726D_4D61_6E35L;

    /**
     * The magic of an SSTable's metadata file, which has no salt. The records of that SSTable have no checksums, so it
     * must be read through a {@link Format7Source}.
     */
    public static final long METADATA_MAGIC = 0x4D75_726D_4661_6335L;

    private Format7() {}

    /** Returns whether a text is a history of generations, which has no checksum in this format. */
    public static boolean isGenerationHistory(String text) {
        return !text.isEmpty() && text.lines().allMatch(line -> line.matches("[0-9]{1,18}( closed)?"));
    }
}
