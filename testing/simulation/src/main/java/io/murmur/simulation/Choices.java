package io.murmur.simulation;

import java.util.List;
import java.util.random.RandomGenerator;

/** Makes random choices. */
public final class Choices {

    private Choices() {}

    /** Returns a random element of a list that is not empty. */
    public static <T> T pick(RandomGenerator random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
