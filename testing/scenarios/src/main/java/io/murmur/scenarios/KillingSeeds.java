package io.murmur.scenarios;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;

/** Reads the stored seeds, each of which kills one {@link Mutant} in that mutant's scenario. */
final class KillingSeeds {

    static final String FILE = "killing-seeds.properties";

    private KillingSeeds() {}

    /** Returns the seeds by the name of their mutant. */
    static Map<String, Long> load() {
        Properties seeds = new Properties();
        try (InputStream in = Objects.requireNonNull(KillingSeeds.class.getResourceAsStream("/" + FILE))) {
            seeds.load(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return seeds.stringPropertyNames().stream()
                .collect(Collectors.toMap(name -> name, name -> Long.parseLong(seeds.getProperty(name))));
    }
}
