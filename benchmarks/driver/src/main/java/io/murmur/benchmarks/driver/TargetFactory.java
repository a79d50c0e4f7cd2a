package io.murmur.benchmarks.driver;

import java.util.List;

/** Connects to the cache under test, once per client process. */
@FunctionalInterface
public interface TargetFactory {

    /** Blocks until connected. The arguments come from the command line, such as addresses and consistency levels. */
    Target connect(List<String> arguments) throws Exception;
}
