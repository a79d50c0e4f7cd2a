package io.murmur.datatypes.collection;

/**
 * Describes how a command changed a hash field or a set member.
 *
 * @param name the field name, or the member
 */
public record FieldChange(Kind kind, byte[] name) {

    /** The kind of change. */
    public enum Kind {
        WRITTEN,
        REMOVED,
        /** The expiry time was set or changed. */
        EXPIRY_SET,
        /** The expiry time was removed. */
        PERSISTED,
        /** The field or member was removed because it had expired. */
        EXPIRED
    }
}
