package io.murmur.redis.keyspace;

/**
 * Gives the commands that run in the same millisecond different times in microseconds. The last three digits are a
 * counter, so that a command's time agrees with the millisecond at which its keys were checked for expiry. Thread-safe.
 */
final class CommandTimes {

    /** The last time issued in each recent millisecond. A script may ask for its time seconds after it has started. */
    private final long[] lastMicros = new long[1 << 13];

    /**
     * Returns an unused time in a millisecond, or in the next one that has any left.
     *
     * @param firstMicro where the counter starts, from 0 to 999
     */
    synchronized long next(long wallMillis, int firstMicro) {
        int index = Math.floorMod(wallMillis, lastMicros.length);
        long micros = wallMillis * 1000 + firstMicro;
        while (lastMicros[index] >= micros && lastMicros[index] / 1000 == micros / 1000) {
            micros = lastMicros[index] + 1;
            index = Math.floorMod(micros / 1000, lastMicros.length);
        }
        lastMicros[index] = micros;
        return micros;
    }
}
