package io.murmur.testing.redis.migration;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.testing.redis.differential.CommandGenerator;
import io.murmur.testing.redis.differential.Step;
import io.murmur.testing.redis.migration.MigrationRun.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Sends the random commands of the differential test to a source that is being migrated, and compares both sides after
 * each round. Redis does not replicate everything, for example the delivery counts that {@code XREADGROUP 0} raises.
 * A key may therefore differ from the source if it equals that of a real replica. The migration may also have copied
 * a stream between two such changes, so that one group is as in the source, and another as in the replica.
 */
final class RandomCommands {

    private static final long SEED = Long.getLong("seed", 1);
    private static final int LANES = 12;
    private static final int STEPS_PER_ROUND = 250;
    static final String CHECKPOINT = "murmur:migration";

    private RandomCommands() {}

    static void run(RedisRelease release, Target target, int steps, String... grammars) throws IOException {
        CommandGenerator generator = new CommandGenerator(SEED, grammars);
        // A high timer frequency makes blocking commands time out promptly. The size limit is Murmur's.
        RedisDeployment source = MigrationRun.source(release)
                .options("--hz", "500", "--proto-max-bulk-len", "32mb")
                .standalone();
        try (MigrationRun run = new MigrationRun(source, target);
                RespClient client = source.client(source.master())) {
            int replica = source.startServer();
            source.run(replica, "REPLICAOF 127.0.0.1 " + source.master());
            source.awaitReply(replica, "INFO replication", "master_link_status:up");
            run.follow();
            client.call("FUNCTION", "LOAD", CommandGenerator.LIBRARY);

            List<String> failures = new ArrayList<>();
            for (int done = 0; done < steps; done += STEPS_PER_ROUND) {
                List<Step> round = IntStream.range(0, STEPS_PER_ROUND)
                        .mapToObj(i -> generator.next(i % LANES))
                        .toList();
                for (Step step : round) {
                    client.pipeline(step.commands());
                }
                failures.addAll(compare(run, client, replica, round));
            }
            assertThat(failures).as("differences with -Dseed=" + SEED).isEmpty();

            client.pipeline(generator.step("<flush>", 0).commands());
            assertThat(compare(run, client, replica, List.of())).isEmpty();
            run.migration().assertFullCopies(1);
            // The tool copies the keys of a command that Murmur rejects, which would hide the rejection.
            assertThat(run.migration().output()).doesNotContain("cannot replay");
        }
    }

    /**
     * Describes the keys that differ, and deletes them so that one run reports all kinds of difference. Also deletes the
     * keys in which only the replica differs, so that each round starts with three equal copies.
     */
    private static List<String> compare(MigrationRun run, RespClient source, int replica, List<Step> round)
            throws IOException {
        run.catchUp();
        // The keys that the round has left to copy are counted once a later write has arrived.
        run.catchUp();
        run.migration().await("no key waits to be copied", () -> run.migration().metric("pending_keys") == 0);
        run.source().awaitReply(replica, "GET marker:0", source.run("GET marker:0"));
        KeyspaceSnapshot expected = KeyspaceSnapshot.of(source);
        KeyspaceSnapshot replicated = KeyspaceSnapshot.of(replica);
        KeyspaceSnapshot actual = KeyspaceSnapshot.of(run.target().redisPort()).without(CHECKPOINT);
        if (run.source().release() == RedisRelease.VALKEY_9_1) {
            // ENTRIESREAD can claim more entries than were added. Valkey keeps that number; Redis and Murmur reduce it.
            actual.forgetEntriesRead();
        }
        Set<String> unlikeSource = actual.differingNames(expected);
        Set<String> unlikeReplica = actual.differingNames(replicated);
        List<String> failures = new ArrayList<>();
        for (String name : Sets.union(unlikeSource, unlikeReplica)) {
            String key = name.substring(name.indexOf(' ') + 1);
            if (unlikeSource.contains(name)
                    && unlikeReplica.contains(name)
                    && !actual.isStreamWithGroupsOfEither(name, expected, replicated)) {
                failures.add(KeyspaceSnapshot.printable("%s after %s"
                                .formatted(
                                        name,
                                        round.stream()
                                                .filter(step -> step.keys().contains(key))
                                                .map(Step::commands)
                                                .toList()))
                        + "\n  source  " + expected.describe(name) + "\n  replica " + replicated.describe(name)
                        + "\n  Murmur  " + actual.describe(name) + "\n");
            }
            source.call("SET", key, "");
            source.call("DEL", key);
        }
        return failures;
    }
}
