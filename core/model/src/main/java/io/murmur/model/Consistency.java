package io.murmur.model;

import java.util.Locale;

/**
 * A consistency level: the number of replicas that must respond before a request succeeds. It is one of Cassandra's
 * named levels, or a number.
 *
 * <p>If R + W exceeds the number of replicas, a read sees every write that was acknowledged before the read started.
 */
public sealed interface Consistency {

    // Add no default methods: Named would initialize this interface first, and these constants would be null.
    Consistency ANY = Named.ANY;
    Consistency ONE = Named.ONE;
    Consistency TWO = Named.TWO;
    Consistency THREE = Named.THREE;
    Consistency QUORUM = Named.QUORUM;
    Consistency ALL = Named.ALL;
    Consistency LOCAL_ONE = Named.LOCAL_ONE;
    Consistency LOCAL_QUORUM = Named.LOCAL_QUORUM;
    Consistency EACH_QUORUM = Named.EACH_QUORUM;
    Consistency SERIAL = Named.SERIAL;
    Consistency LOCAL_SERIAL = Named.LOCAL_SERIAL;

    /** Returns whether this is SERIAL or LOCAL_SERIAL. */
    boolean isSerial();

    /** The named consistency levels. The position determines the wire code, so only append constants. */
    enum Named implements Consistency {
        /** One durable copy on any node, which may be a hint. Valid for writes only. */
        ANY,
        ONE,
        TWO,
        THREE,
        /** A majority of the replicas across all regions. */
        QUORUM,
        ALL,
        /** One replica in the coordinator's region. */
        LOCAL_ONE,
        /** A majority of the replicas in the coordinator's region. */
        LOCAL_QUORUM,
        /** A majority of the replicas in every region. */
        EACH_QUORUM,
        /** A majority of all replicas, linearizable with the key's atomic operations. */
        SERIAL,
        /**
         * A majority of the replicas in the coordinator's region, linearizable with that region's atomic operations.
         */
        LOCAL_SERIAL;

        @Override
        public boolean isSerial() {
            return this == SERIAL || this == LOCAL_SERIAL;
        }
    }

    /** Returns the number of replicas that TWO, THREE or a {@link Count} requires, and 0 for the other levels. */
    static int fixedReplicas(Consistency level) {
        return level instanceof Count count ? count.replicas() : level == Named.THREE ? 3 : level == Named.TWO ? 2 : 0;
    }

    /** A fixed number of replicas in any region, 1 to 255. */
    record Count(int replicas) implements Consistency {
        public Count {
            if (replicas < 1 || replicas > 255) {
                throw outOfRange(Integer.toString(replicas));
            }
        }

        @Override
        public boolean isSerial() {
            return false;
        }

        @Override
        public String toString() {
            return Integer.toString(replicas);
        }
    }

    private static IllegalArgumentException outOfRange(String number) {
        return new IllegalArgumentException("a numeric consistency level must be 1 to 255: " + number);
    }

    /** Returns whether a level needs a majority of all replicas, however many regions and replicas there are. */
    static boolean isGlobal(Consistency level) {
        return level.equals(QUORUM) || level.equals(SERIAL) || level.equals(EACH_QUORUM) || level.equals(ALL);
    }

    /** Parses a level such as {@code quorum}, {@code LOCAL_QUORUM}, {@code local-quorum} or {@code 2}. */
    static Consistency parse(String text) {
        String name = text.strip().toUpperCase(Locale.ROOT).replace('-', '_');
        if (!name.isEmpty() && name.chars().allMatch(c -> c >= '0' && c <= '9')) {
            if (name.length() > 3) {
                throw outOfRange(name);
            }
            return new Count(Integer.parseInt(name));
        }
        for (Named level : Named.values()) {
            if (level.name().equals(name)) {
                return level;
            }
        }
        throw new IllegalArgumentException("unknown level '" + text
                + "': use ANY, ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM, SERIAL,"
                + " LOCAL_SERIAL or a number");
    }
}
