package io.murmur.benchmarks.cost;

import java.io.IOException;
import java.util.function.Predicate;

/**
 * A load, and its row in the result.
 *
 * @param <L> the class that runs the load on one server
 * @param name the name in {@code --rows}
 * @param servers accepts the servers that can run the load
 */
record Row<L>(String name, String title, Load<L> load, Predicate<Server> servers) {

    /** Creates any data that the load needs, and then takes one measurement. */
    interface Load<L> {
        Sample measure(L loads) throws IOException, InterruptedException;
    }

    static <L> Row<L> of(String name, String title, Load<L> load) {
        return new Row<>(name, title, load, server -> true);
    }

    @Override
    public String toString() {
        return name;
    }
}
