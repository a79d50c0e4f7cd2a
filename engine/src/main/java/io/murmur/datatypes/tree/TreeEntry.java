package io.murmur.datatypes.tree;

/** An entry of a {@link PagedTree}. The arrays must not be modified. */
public record TreeEntry(byte[] key, byte[] value) {}
