package io.murmur.quorum.paxos;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.Cell;
import io.murmur.model.Level;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.Bench;
import io.murmur.quorum.FaultyNodes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One key of a few nodes, changed atomically by way of all of them at once, and written plainly as well, while messages are lost, doubled
 * and reordered, clocks differ and nodes crash; all by a seed.
 *
 * <p>The value is a list of words. An atomic operation adds a word of its own behind it and answers what was there before; so what each
 * answers says which came before it, in which order, and that none was lost or done twice.
 */
final class Register extends FaultyNodes {

    private static final Duration LONGEST_CALL = Duration.ofSeconds(1);

    /** A call and what came of it. */
    static final class Call {
        final String word;
        final boolean isPlain;
        final long began;
        long ended = Long.MAX_VALUE;
        /** What was there before, or for a read what is there; null when it has not been done. */
        @Nullable
        List<String> seen;

        @Nullable
        Version version;

        @Nullable
        Failure failure;

        Call(String word, boolean isPlain, long began) {
            this.word = word;
            this.isPlain = isPlain;
            this.began = began;
        }

        boolean isRead() {
            return word.isEmpty();
        }

        boolean isDone() {
            return ended != Long.MAX_VALUE && failure == null;
        }

        /** What the key held right after it. */
        List<String> left() {
            List<String> left = new ArrayList<>(isPlain ? List.of() : Objects.requireNonNull(seen));
            if (!isRead()) {
                left.add(word);
            }
            return left;
        }

        @Override
        public String toString() {
            return (isPlain ? "put " : isRead() ? "read " : "add ") + word + " of " + seen + " " + began + ".." + ended
                    + " " + version + (failure == null ? "" : " " + failure);
        }
    }

    final List<Call> calls = new ArrayList<>();

    /** Whether there are reads at QUORUM, and many calls of one node at once. */
    boolean isCrowded;

    private final double plainShare;
    private long moment;
    private int pending;

    /**
     * @param trouble how many messages are lost or doubled, 0 to 1
     * @param plainShare how many of the calls are plain writes, 0 to 1
     */
    Register(long seed, double trouble, double plainShare) {
        super(seed, trouble);
        this.plainShare = plainShare;
    }

    @Override
    public void run(int steps, boolean withCrashes) {
        super.run(steps, withCrashes);
        assertThat(owners).isEmpty();
    }

    @Override
    public void lost(Node node) {
        pending -= (int) calls.stream()
                .filter(call -> call.ended == Long.MAX_VALUE && owners.get(call) == node)
                .count();
        calls.stream().filter(call -> owners.get(call) == node).forEach(owners::remove);
    }

    private final Map<Call, Node> owners = new HashMap<>();

    @Override
    public void call() {
        for (int count = isCrowded ? random.nextInt(4) : 1; count > 0; count--) {
            callOnce();
        }
    }

    private void callOnce() {
        Node node =
                isCrowded && random.nextInt(3) > 0 ? nodes.values().iterator().next() : anyNode();
        if (node.isDown || pending >= (isCrowded ? 12 : 5)) {
            return;
        }
        pending++;
        int number = calls.size();
        long deadline = time.nanos() + LONGEST_CALL.toNanos();
        double chance = random.nextDouble();
        if (chance < plainShare) {
            Call call = begin("put" + number, true, node);
            ClientRequest put =
                    new ClientRequest.Put(number, 1, deadline, Bench.KEY, Bench.bytes(call.word), 0, Level.QUORUM);
            node.shard.coordinate(put, reply -> {
                ClientReply.Result result = ((ClientReply.One) reply).result();
                if (result instanceof ClientReply.Written written) {
                    call.version = written.version();
                }
                end(call, result instanceof ClientReply.Failed failed ? failed.failure() : null);
            });
        } else if (chance < plainShare + (1 - plainShare) / (isCrowded ? 1.5 : 3)) {
            Call call = begin("", false, node);
            Level level = isCrowded && random.nextInt(4) > 0 ? Level.QUORUM : Level.SERIAL;
            node.shard.coordinate(new ClientRequest.Get(number, 1, deadline, Bench.KEY, level), reply -> {
                ClientReply.Result result = ((ClientReply.One) reply).result();
                if (result instanceof ClientReply.Value value) {
                    call.seen = words(value.cell());
                    call.version = value.seen();
                }
                end(call, result instanceof ClientReply.Failed failed ? failed.failure() : null);
            });
        } else {
            Call call = begin("add" + number, false, node);
            ChangeFunction<List<String>> add = (current, now) -> {
                List<String> before = words(current);
                List<String> after = new ArrayList<>(before);
                after.add(call.word);
                return new ChangeFunction.Step.Put<>(Bench.bytes(String.join(" ", after)), Cell.NEVER, before);
            };
            node.shard.change(Bench.KEY, deadline, add, outcome -> {
                switch (outcome) {
                    case CasOutcome.Done<List<String>> done -> {
                        call.seen = done.answer();
                        call.version = done.version();
                        end(call, null);
                    }
                    case CasOutcome.Failed<List<String>> failed -> end(call, failed.failure());
                }
            });
        }
    }

    private static List<String> words(Cell.@Nullable Live cell) {
        String text = cell == null ? "" : new String(cell.value(), StandardCharsets.UTF_8);
        return text.isEmpty() ? List.of() : Arrays.asList(text.split(" "));
    }

    private Call begin(String word, boolean isPlain, Node node) {
        Call call = new Call(word, isPlain, moment++);
        calls.add(call);
        owners.put(call, node);
        return call;
    }

    private void end(Call call, @Nullable Failure failure) {
        if (owners.remove(call) == null) {
            return;
        }
        pending--;
        call.failure = failure;
        call.ended = moment++;
    }

    /**
     * That all that was done happened one after the other, each between its beginning and its end: by what each has seen, and by the
     * versions of what each has left, which must agree.
     */
    void check() {
        List<Call> done = calls.stream().filter(Call::isDone).toList();
        for (Call one : done) {
            List<String> left = one.left();
            assertThat(left).as("%s", one).doesNotHaveDuplicates();
            for (String word : left) {
                Call other = byWord(word);
                assertThat(other.failure == null || other.failure.effect() == Failure.Effect.UNKNOWN)
                        .as("%s sees %s", one, other)
                        .isTrue();
                assertThat(other.began).as("%s sees %s", one, other).isLessThan(one.ended);
            }
            for (Call other : done) {
                if (other.ended < one.began) {
                    checkOrder(other, one);
                }
            }
        }
    }

    private Call byWord(String word) {
        return calls.stream().filter(call -> call.word.equals(word)).findFirst().orElseThrow();
    }

    /** The later one has seen what the earlier one left, or what came of that. */
    private void checkOrder(Call earlier, Call later) {
        String both = earlier + ", then " + later;
        if (earlier.version != null) {
            assertThat(later.version).as(both).isNotNull();
            if (later.isRead()) {
                assertThat(later.version).as(both).isGreaterThanOrEqualTo(earlier.version);
            } else {
                assertThat(later.version).as(both).isGreaterThan(earlier.version);
            }
        }
        if (later.isPlain) {
            return;
        }
        List<String> before = earlier.left();
        List<String> seen = Objects.requireNonNull(later.seen);
        boolean goesOn =
                seen.size() >= before.size() && seen.subList(0, before.size()).equals(before);
        if (!goesOn) {
            // Then a plain write has come in between, of which it was made: one that had not ended before the earlier
            // one began.
            assertThat(seen).as(both).isNotEmpty();
            Call base = byWord(seen.get(0));
            assertThat(base.isPlain).as(both).isTrue();
            assertThat(base.ended).as(both).isGreaterThan(earlier.began);
        }
    }
}
