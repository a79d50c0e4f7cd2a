package io.murmur.redis.monitor;

import io.murmur.model.sketch.HotKeySketch;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Counts the keys of commands in a {@link HotKeySketch}. A script counts as the commands that it calls, because it need
 * not declare its keys. An instance collects those of one run, since a script can run several times and on any thread.
 * Not thread-safe.
 */
public final class KeyAccesses {

    /** When a run has this many accesses, a random half of them is dropped. */
    private static final int MAX_COLLECTED = 256;

    /** The same happens when their keys exceed this size. */
    private static final int MAX_KEY_BYTES = 256 << 10;

    private record Access(String cache, byte[] key, boolean isWrite) {}

    private final List<Access> collected = new ArrayList<>();

    /** The number of accesses that each collected one stands for. */
    private int weight = 1;

    private int keyBytes;

    KeyAccesses() {}

    /**
     * Counts a command that a client has sent. Call it on the sketch's event loop.
     *
     * @param nowNanos a recent {@link System#nanoTime} reading
     */
    public static void count(ResolvedCommand command, HotKeySketch sketch, long nowNanos) {
        List<byte[]> keys = command.keyArguments();
        for (int index = 0; index < keys.size(); index++) {
            long weight = sketch.sampleAccess(nowNanos);
            if (weight > 0 && !command.command().isScript() && isAccess(command)) {

                sketch.addSample(command.cache().name(), keys.get(index), isWrite(command), weight, nowNanos);
            }
        }
    }

    /** Returns false for {@code OBJECT FREQ}, which {@code redis-cli --hotkeys} sends for every key. */
    static boolean isAccess(ResolvedCommand command) {
        return !command.command().name().equals("object|freq");
    }

    private static boolean isWrite(ResolvedCommand command) {
        return command.command().has(Command.Flag.WRITE);
    }

    /** Collects the keys of a command that the script has called. */
    void add(ResolvedCommand command) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        for (byte[] key : command.keyArguments()) {
            if (random.nextInt(weight) == 0 && isAccess(command)) {
                collected.add(new Access(command.cache().name(), key, isWrite(command)));
                keyBytes += key.length;
            }
            if (collected.size() >= MAX_COLLECTED || keyBytes > MAX_KEY_BYTES) {
                collected.removeIf(access -> random.nextBoolean());
                keyBytes =
                        collected.stream().mapToInt(access -> access.key.length).sum();
                weight *= 2;
            }
        }
    }

    /** Counts the collected keys. Call it on the sketch's event loop. */
    void publish(HotKeySketch sketch) {
        long nowNanos = collected.isEmpty() ? 0 : System.nanoTime();
        for (Access access : collected) {
            long sampled = sketch.sampleAccess(nowNanos);
            if (sampled > 0) {
                sketch.addSample(access.cache, access.key, access.isWrite, sampled * weight, nowNanos);
            }
        }
    }
}
