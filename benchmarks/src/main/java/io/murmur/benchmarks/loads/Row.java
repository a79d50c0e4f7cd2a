package io.murmur.benchmarks.loads;

/**
 * A feature that is used through one interface, and its load.
 *
 * @param name the name in {@code --rows}, whose prefix is the interface unless that is Redis
 * @param title describes one call
 * @param hasSizes false if the load is the same with small and large data
 */
public record Row(String name, String title, boolean hasSizes, Factory factory) {

    /** Creates the data of a load on a server. */
    interface Factory {
        /** Throws a {@link NotOfferedException} if the server or its client lacks the feature. */
        Load create(Clients clients, Data data) throws Exception;
    }

    static Row of(String name, String title, Factory factory) {
        return new Row(name, title, true, factory);
    }

    static Row unsized(String name, String title, Factory factory) {
        return new Row(name, title, false, factory);
    }

    /** Returns whether the row runs a program, which takes long and may read or delete all data of the server. */
    public boolean isCommandLine() {
        return name.startsWith("cli-");
    }

    @Override
    public String toString() {
        return name;
    }
}
