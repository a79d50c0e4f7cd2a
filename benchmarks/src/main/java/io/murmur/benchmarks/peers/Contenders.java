package io.murmur.benchmarks.peers;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The registry of contenders. Add new ones to {@link #CATALOGUE}. */
final class Contenders {

    /** Lists Murmur first, because it is the baseline. */
    private static final List<Supplier<List<Contender>>> CATALOGUE = List.of(
            MurmurServers::contenders,
            RedisServers::contenders,
            CassandraServers::contenders,
            HazelcastServers::contenders,
            InfinispanServers::contenders);

    private Contenders() {}

    static List<Contender> all() {
        return CATALOGUE.stream().map(Supplier::get).flatMap(List::stream).toList();
    }

    static Contender named(String name) throws IOException {
        return all().stream()
                .filter(contender -> contender.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IOException("unknown contender " + name + "; choose from: "
                        + all().stream().map(Contender::name).collect(Collectors.joining(", "))));
    }

    /** Parses comma-separated groups of contender names. The first of each group is its baseline. */
    static List<List<Contender>> groups(List<String> requested) throws IOException {
        List<List<Contender>> groups = new ArrayList<>();
        for (String group : requested) {
            List<Contender> members = new ArrayList<>();
            for (String name :
                    Arrays.stream(group.split(",")).map(String::strip).toList()) {
                members.add(named(name));
            }
            groups.add(members);
        }
        return groups;
    }

    /** Groups all available contenders by their Murmur baseline. */
    static List<List<Contender>> allGroups() {
        List<Contender> all = all();
        return all.stream()
                .filter(Contenders::isBaseline)
                .map(first -> Stream.concat(
                                Stream.of(first),
                                all.stream()
                                        .filter(other -> other.baseline().equals(first.name())
                                                && !isBaseline(other)
                                                && other.servers()
                                                        .setupProblem()
                                                        .isEmpty()))
                        .toList())
                .filter(group -> group.size() > 1)
                .toList();
    }

    private static boolean isBaseline(Contender contender) {
        return contender.baseline().equals(contender.name());
    }

    /** Lists the contenders that cannot run on this machine, with the reasons. */
    static List<String> unavailable() {
        return all().stream()
                .flatMap(contender ->
                        contender.servers().setupProblem().map(reason -> contender.name() + ": " + reason).stream())
                .toList();
    }
}
