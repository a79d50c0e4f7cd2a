package io.murmur.model;

/**
 * A random share of all keys. A key's hash decides whether it is included, so all files and replicas sample the same
 * keys, whatever their slots. Each sample contains the following ones.
 */
public enum KeySample {
    ALL(1),
    ONE_IN_8(8),
    ONE_IN_64(64),
    ONE_IN_512(512);

    private final int weight;

    KeySample(int weight) {
        this.weight = weight;
    }

    /** Returns the number of keys that each sampled key represents. */
    public int weight() {
        return weight;
    }

    public boolean includes(Key key) {
        return this == ALL || includes(KeyHash.of(key));
    }

    /** Returns whether the key with a {@link KeyHash} is included. */
    public boolean includes(long hash) {
        return Long.numberOfLeadingZeros(hash) >= Integer.numberOfTrailingZeros(weight);
    }
}
