package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Flips random bits in the files of one node, whether it is running or not. Restarts the node when the faults end, so
 * that it finds the remaining damage before the final checks.
 */
final class BitRot {

    private static final int MAX_INTERVAL_MILLIS = 4_000;

    private final World world;
    private final RandomGenerator random;
    private final NodeId node;
    private final BooleanSupplier haveFaultsEnded;

    BitRot(World world, NodeId node, BooleanSupplier haveFaultsEnded) {
        this.world = world;
        this.random = world.newRandom();
        this.node = node;
        this.haveFaultsEnded = haveFaultsEnded;
    }

    void start() {
        world.after(Duration.ofMillis(random.nextLong(MAX_INTERVAL_MILLIS)), () -> {
            if (haveFaultsEnded.getAsBoolean()) {
                restart();
                return;
            }
            flipBit();
            if (random.nextInt(4) == 0) {
                restart();
            }
            start();
        });
    }

    private void restart() {
        if (world.isUp(node)) {
            world.kill(node);
            world.start(node);
        }
    }

    /** Selects a byte that is not zero, because most of a small SSTable is unused. */
    private void flipBit() {
        SimulatedDisk disk = world.disk(node);
        List<String> names = files(disk);
        if (names.isEmpty()) {
            return;
        }
        String name = pick(random, names);
        Map<String, byte[]> contents = disk.snapshot();
        byte[] bytes = contents.getOrDefault(name, new byte[0]);
        int[] offsets =
                IntStream.range(0, bytes.length).filter(at -> bytes[at] != 0).toArray();
        if (offsets.length > 0) {
            int offset = offsets[random.nextInt(offsets.length)];
            world.log(world.formatter().of(node), "has a flipped bit at byte " + offset + " of " + name);
            world.count("flipped bits");
            disk.rot(name, offset, random.nextInt(Byte.SIZE));
        }
    }

    /**
     * Returns the files from whose damage a node recovers by itself. Omits the last log segment: after a power loss, a
     * flipped bit in its last record looks like a write that was never acknowledged.
     */
    private List<String> files(SimulatedDisk disk) {
        if (random.nextBoolean()) {
            return disk.list("tables").stream()
                    .filter(name -> name.endsWith(".mapdb"))
                    .toList();
        }
        List<String> segments =
                disk.list("log").stream().filter(name -> name.endsWith(".log")).toList();
        return Stream.concat(
                        segments.stream().limit(Math.max(0, segments.size() - 1)),
                        Stream.of("tables", "hints", "manifest", "slots").flatMap(folder -> disk.list(folder).stream()))
                .toList();
    }
}
