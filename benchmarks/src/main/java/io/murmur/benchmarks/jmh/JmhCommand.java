package io.murmur.benchmarks.jmh;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/** Passes its arguments to JMH. */
@Command(name = "jmh", description = "Run the JMH microbenchmarks. Takes JMH's own options: -l lists, -h helps.")
public final class JmhCommand implements Callable<Integer> {

    @Unmatched
    private List<String> arguments = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        org.openjdk.jmh.Main.main(arguments.stream()
                .map(word -> word.equals("--help") ? "-h" : word)
                .toArray(String[]::new));
        return 0;
    }
}
