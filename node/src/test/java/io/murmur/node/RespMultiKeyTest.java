package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that commands with several keys are atomic at the default levels. */
class RespMultiKeyTest {

    private static final int MIN_REPETITIONS = 25;
    private static final String STRINGS = "MSET a 1 b 1 c 1 d 1; DEL a b c d; MSET a 2 b 2 c 2 d 2; UNLINK a b c d";

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private volatile boolean isStopped;

    @Test
    void mgetSeesAllOrNothingOfMsetAndDel() throws Exception {
        assertThat(repliesDuring(STRINGS, "MGET a b c d"))
                .isSubsetOf("[1, 1, 1, 1]", "[2, 2, 2, 2]", "[nil, nil, nil, nil]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"EXISTS", "DEL"})
    void countsAllKeysOrNone(String command) throws Exception {
        assertThat(repliesDuring(STRINGS, command + " a b c d")).isSubsetOf("0", "4");
    }

    @Test
    void eachQuorumIsAtomicInOneRegion() throws Exception {
        String writes = "MURMUR LEVEL WRITE each_quorum; " + STRINGS;
        assertThat(repliesDuring(writes, "MURMUR WITH READ each_quorum EXISTS a b c d"))
                .isSubsetOf("0", "4");
    }

    @Test
    void movingMemberIsInExactlyOneSet() throws Exception {
        run("SADD a m");
        assertThat(repliesDuring("SMOVE a b m; SMOVE b a m", "ZUNION 2 a b WITHSCORES"))
                .containsOnly("[m, 1]");
    }

    @Test
    void sortSeesItsSourceAndItsLookupsAtOneInstant() throws Exception {
        String writes = "MULTI; SADD ids 1; SET name1 x; EXEC; MULTI; DEL ids name1; EXEC";
        assertThat(repliesDuring(writes, "SORT ids GET name*")).isSubsetOf("[]", "[x]");
    }

    @Test
    void popFindsListThatIsBeingRenamed() throws Exception {
        run("RPUSH a" + " x".repeat(10_000));
        String writes = "MULTI; RENAME a b; EXEC; MULTI; RENAME b a; EXEC";
        assertThat(repliesDuring(writes, "LMPOP 2 a b LEFT")).isSubsetOf("[a, [x]]", "[b, [x]]");
    }

    private static void run(String command) throws Exception {
        try (RespClient client = connect("a")) {
            assertThat(client.run(command)).doesNotStartWith("(error)");
        }
    }

    /** Repeats a command while two other nodes repeat the writes, and returns its replies without quotes. */
    private Set<String> repliesDuring(String writes, String command) throws Exception {
        Set<String> replies = new HashSet<>();
        AtomicInteger written = new AtomicInteger();
        try (RespClient client = connect("c");
                ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<Boolean>> writers = Stream.of("a", "b")
                    .map(node -> threads.submit(() -> repeat(node, writes, written)))
                    .toList();
            try {
                for (int count = 0;
                        Math.min(count, written.get()) < MIN_REPETITIONS
                                && writers.stream().noneMatch(Future::isDone);
                        count++) {
                    replies.add(client.run(command).replace("\"", ""));
                }
            } finally {
                isStopped = true;
            }
            for (Future<Boolean> writer : writers) {
                writer.get();
            }
        }
        return replies;
    }

    private boolean repeat(String node, String writes, AtomicInteger written) throws Exception {
        try (RespClient client = connect(node)) {
            while (!isStopped) {
                for (String write : writes.split("; ", -1)) {
                    assertThat(client.run(write)).doesNotStartWith("(error)");
                }
                written.incrementAndGet();
            }
        }
        return true;
    }

    private static RespClient connect(String node) throws Exception {
        return new RespClient(CLUSTER.get().node(node).respPort());
    }
}
