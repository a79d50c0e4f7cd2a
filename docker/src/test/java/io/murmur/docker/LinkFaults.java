package io.murmur.docker;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Injects packet loss and delay between one node and others, until it is closed. Inbound packets are dropped by the
 * {@code statistic} module of iptables. Outbound packets are delayed through a TUN device ({@code late_packets.py}),
 * because not every kernel has netem. Both run in the node's network namespace, which requires root on the Docker host.
 */
final class LinkFaults implements AutoCloseable {

    private static final Path RELAY = Path.of("src/test/python/late_packets.py").toAbsolutePath();
    private static final Pattern ROUND_TRIP = Pattern.compile("\\brtt:([0-9.]+)/");

    private final NodeContainer node;
    private final List<String> others;
    private final Process relay;
    private final BufferedReader relayOutput;

    /**
     * Starts the faults immediately.
     *
     * @param others the peers from which packets are dropped, and to which packets are delayed
     */
    LinkFaults(NodeContainer node, Collection<NodeContainer> others, double loss, Duration delay) {
        this.node = node;
        this.others = others.stream()
                .map(other -> Objects.requireNonNull(other.interzoneAddress()))
                .toList();
        for (String from : this.others) {
            iptables(
                    "--append",
                    "INPUT",
                    "--source",
                    from,
                    "--match",
                    "statistic",
                    "--mode",
                    "random",
                    "--probability",
                    String.valueOf(loss),
                    "--jump",
                    "DROP");
        }
        List<String> command = new ArrayList<>(node.inNetworkNamespace(
                "python3",
                RELAY.toString(),
                String.valueOf(delay.toMillis()),
                Objects.requireNonNull(node.interzoneAddress())));
        command.addAll(this.others);
        try {
            relay = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            relayOutput = relay.inputReader(StandardCharsets.UTF_8);
            if (!"relaying".equals(relayOutput.readLine())) {
                throw new AssertionError(
                        "the relay of " + node.name() + " did not start; check that /dev/net/tun exists");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Drops all packets between the node and the peers, until {@link #heal} is called. */
    void cut() {
        changeCut("--append");
    }

    void heal() {
        changeCut("--delete");
    }

    private void changeCut(String action) {
        iptables(action, "INPUT", "--source", String.join(",", others), "--jump", "DROP");
        iptables(action, "OUTPUT", "--destination", String.join(",", others), "--jump", "DROP");
    }

    private String iptables(String... arguments) {
        List<String> command = new ArrayList<>(List.of("iptables", "--wait"));
        command.addAll(List.of(arguments));
        return Shell.run(node.inNetworkNamespace(command.toArray(new String[0])));
    }

    /** Returns the kernel's count of dropped packets. */
    long lost() {
        return iptables("--list", "INPUT", "--verbose", "--exact", "--numeric")
                .lines()
                .filter(line -> line.contains("statistic"))
                .mapToLong(line -> Long.parseLong(line.strip().split("\\s+")[0]))
                .sum();
    }

    /**
     * Returns the highest smoothed round-trip time of the node's connections to the peers, as measured by the kernel.
     */
    Duration roundTrip() {
        List<String> command =
                new ArrayList<>(List.of("ss", "--no-header", "--tcp", "--info", "--numeric", "state", "established"));
        for (String other : others) {
            command.addAll(List.of(command.contains("dst") ? "or" : "(", "dst", other));
        }
        command.add(")");
        Matcher matcher = ROUND_TRIP.matcher(Shell.run(node.inNetworkNamespace(command.toArray(new String[0]))));
        double longest = 0;
        while (matcher.find()) {
            longest = Math.max(longest, Double.parseDouble(matcher.group(1)));
        }
        return Duration.ofNanos((long) (longest * 1e6));
    }

    /** Stops the faults, and returns the number of delayed packets. */
    long end() {
        iptables("--flush", "INPUT");
        // Unlike Process.destroy(), this leaves the output stream open for reading.
        relay.toHandle().destroy();
        try {
            String last = relayOutput.readLine();
            relay.waitFor();
            if (last == null) {
                throw new AssertionError("the relay of " + node.name() + " has died");
            }
            return Long.parseLong(last);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        if (relay.isAlive()) {
            end();
        }
    }
}
