package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterAction.Append;
import io.murmur.simulation.register.RegisterAction.CompareAndSet;
import io.murmur.simulation.register.RegisterAction.Delete;
import io.murmur.simulation.register.RegisterAction.GetAndSet;
import io.murmur.simulation.register.RegisterAction.Increment;
import io.murmur.simulation.register.RegisterAction.PutIfAbsent;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterAction.Remove;
import io.murmur.simulation.register.RegisterAction.Write;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The mix of atomic operations in a run. Each run omits some kinds, because one kind can mask bugs in another: an
 * overwrite hides a lost increment, and a delete hides a lost value.
 *
 * @param plain the fraction of updates that are plain writes and deletes
 * @param expiring the fraction of values with a TTL
 */
record AtomicMix(List<Kind> kinds, double reads, double plain, double expiring) {

    private enum Kind {
        INCREMENT,
        APPEND,
        COMPARE_AND_SET,
        PUT_IF_ABSENT,
        GET_AND_SET,
        REMOVE,
        WRITE,
        DELETE
    }

    /** A value longer than this is overwritten instead of appended to. */
    private static final int MAX_APPEND_LENGTH = 60;

    /** In half of the runs, texts share this prefix, so that replicas receive them as deltas. */
    private static final String PREFIX = "_".repeat(64);

    static AtomicMix draw(RandomGenerator random) {
        List<Kind> kinds = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            if (random.nextBoolean()) {
                kinds.add(kind);
            }
        }
        if (kinds.isEmpty()) {
            kinds.add(Kind.INCREMENT);
        }
        return new AtomicMix(
                List.copyOf(kinds),
                random.nextDouble(0.1, 0.5),
                random.nextBoolean() ? random.nextDouble(0.3) : 0,
                random.nextBoolean() ? 0.3 : 0);
    }

    /**
     * Returns a mix of all kinds of operations except appends. With them, the check could not skip the unobserved
     * operations of unknown outcome, and would take too long.
     */
    static AtomicMix all() {
        return new AtomicMix(
                Stream.of(Kind.values()).filter(kind -> kind != Kind.APPEND).toList(), 0.25, 0.4, 0.2);
    }

    /** Generates unique values for one client. */
    static final class Values {
        private final int client;
        private final boolean areNumbers;
        private final String prefix;
        private int last;

        private Values(int client, boolean areNumbers, String prefix) {
            this.prefix = prefix;
            this.client = client;
            this.areNumbers = areNumbers;
        }

        /** Returns a number far from all other generated numbers, or a string that is not a substring of another. */
        private String next() {
            last++;
            return areNumbers
                    ? Long.toString(client * 100_000_000L + last * 10_000L)
                    : prefix + client + "." + last + ";";
        }

        private String nextText() {
            return client + "." + ++last + ";";
        }
    }

    Values values(int client, RandomGenerator random) {
        return new Values(client, random.nextBoolean(), kinds.size() % 2 == 1 ? PREFIX : "");
    }

    /**
     * Chooses a random operation.
     *
     * @param lastSeen the last value that the client saw for the key, or null
     */
    RegisterAction action(Values values, @Nullable String lastSeen, RandomGenerator random) {
        if (random.nextDouble() < reads) {
            return new Read(random.nextBoolean());
        }
        if (random.nextDouble() < plain) {
            return random.nextInt(4) == 0
                    ? new Delete(false)
                    : new Write(values.next(), timeToLiveMillis(random), false);
        }
        return switch (pick(random, kinds)) {
            case INCREMENT -> new Increment(1);
            case APPEND ->
                lastSeen != null && lastSeen.length() > values.prefix.length() + MAX_APPEND_LENGTH
                        ? new GetAndSet(values.next(), timeToLiveMillis(random))
                        : new Append(values.nextText());
            case COMPARE_AND_SET -> new CompareAndSet(lastSeen, values.next());
            case PUT_IF_ABSENT -> new PutIfAbsent(values.next(), timeToLiveMillis(random));
            case GET_AND_SET -> new GetAndSet(values.next(), timeToLiveMillis(random));
            case REMOVE -> new Remove();
            case WRITE -> new Write(values.next(), timeToLiveMillis(random), true);
            case DELETE -> new Delete(true);
        };
    }

    private long timeToLiveMillis(RandomGenerator random) {
        return random.nextDouble() < expiring
                ? random.nextLong(1, random.nextBoolean() ? 200 : 5_000)
                : RegisterAction.FOREVER;
    }

    @Override
    public String toString() {
        return kinds + ", " + percent(reads) + " reads, " + percent(plain) + " plain, " + percent(expiring)
                + " expiring";
    }

    private static String percent(double fraction) {
        return Math.round(fraction * 100) + "%";
    }
}
