package io.murmur.datatypes.tree;

/** Signals a malformed root or page, or a page with the wrong checksum. */
public final class DamagedCollectionException extends RuntimeException {

    public DamagedCollectionException(String problem) {
        super("the collection is damaged: " + problem + "; restore the key from a backup, or delete it");
    }
}
