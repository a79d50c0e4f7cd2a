package io.murmur.engine;

/**
 * Number of keys that there are, or about so many.
 *
 * @param bytes of them and their values, as a budget counts
 * @param expiring those that will expire
 * @param lifeMillis how long those have left, together
 */
public record KeyCount(long keys, long bytes, long expiring, double lifeMillis) {

    public static final KeyCount NONE = new KeyCount(0, 0, 0, 0);

    public KeyCount plus(KeyCount more) {
        return new KeyCount(
                keys + more.keys, bytes + more.bytes, expiring + more.expiring, lifeMillis + more.lifeMillis);
    }

    /** Returns how long those that expire have left, on average; 0 when there are none. */
    public long meanLifeMillis() {
        return expiring == 0 ? 0 : Math.round(lifeMillis / expiring);
    }
}
