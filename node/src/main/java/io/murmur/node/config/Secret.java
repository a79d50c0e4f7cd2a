package io.murmur.node.config;

/** A value that must not appear in logs or HTTP responses. {@code toString} returns a mask. */
public record Secret(String value) {

    /** The text displayed instead of a secret. */
    public static final String MASK = "********";

    @Override
    public String toString() {
        return MASK;
    }
}
