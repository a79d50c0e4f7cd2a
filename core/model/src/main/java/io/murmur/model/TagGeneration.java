package io.murmur.model;

/**
 * One tag of an entry. The entry is valid only while the {@link TagRecord} holds the same generation.
 *
 * @param tag a {@linkplain TagRecord#isValidTag valid} tag
 * @param generation the random number that the tag's record held when the entry was written
 */
public record TagGeneration(String tag, long generation) {

    /** Maximum number of tags of one entry. */
    public static final int MAX_PER_ENTRY = 16;
}
