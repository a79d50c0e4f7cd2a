package io.murmur.protocol.schema;

/** The bounds of fields that several message families share. */
public final class WireLimits {
    /** Maximum length of a cluster, node or client name. */
    public static final int MAX_NAME_BYTES = 255;

    /** Maximum length of human-readable text, such as an error message. */
    public static final int MAX_DETAIL_BYTES = 4096;

    /** Maximum number of members of a ring, and therefore of any count of replicas. */
    public static final int MAX_MEMBERS = 10_000;

    /** The highest TCP port. */
    public static final int MAX_PORT = 65_535;

    /** Maximum size of a list that only the size of a frame limits in practice. */
    public static final int MAX_ELEMENTS = 1 << 20;

    private WireLimits() {}
}
