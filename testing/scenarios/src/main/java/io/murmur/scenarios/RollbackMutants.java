package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onDisk;
import static io.murmur.scenarios.Mutations.onSent;

import io.murmur.peer.NodeProgress;
import io.murmur.peer.ProgressMessage;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import java.io.IOException;
import java.util.function.UnaryOperator;

/** Mutants of the detection of lost files and restored disk snapshots. */
final class RollbackMutants {
    /** A node does not remember which commit log segments it had. */
    static final Mutant FORGET_LOG_EXTENT =
            new Mutant("RollbackTest#nodeWithoutItsLogCountsInNoQuorum", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process)
                        throws IOException {
                    environment.disk().delete("progress/store");
                    return environment;
                }
            });

    /** The extent of the log is not synced before segments are deleted, so a power loss causes a false alarm. */
    static final Mutant SKIP_FSYNC_OF_LOG_EXTENT =
            new Mutant("RollbackTest#powerLossIsNotMistakenForRollback", onDisk(disk -> new ForwardingDisk(disk) {
                @Override
                public void sync(String name) throws IOException {
                    if (!name.equals("progress/store")) {
                        super.sync(name);
                    }
                }
            }));

    /** A node does not remember the progress of its peers. */
    static final Mutant FORGET_PEER_PROGRESS = new Mutant(
            "RollbackTest#snapshotDoesNotBringDeletedKeysBack",
            onAnswer(answer -> new ProgressMessage.Answer(answer.epoch(), NodeProgress.NONE)));

    /** A node rebuilds only the partitions that it owns in the ring of its snapshot. */
    static final Mutant REBUILD_WITH_OLD_RING = new Mutant(
            "RollbackTest#rebuildsPartitionsGainedAfterSnapshot",
            onAnswer(answer -> new ProgressMessage.Answer(0, answer.progress())));

    private RollbackMutants() {}

    private static Mutation onAnswer(UnaryOperator<ProgressMessage.Answer> change) {
        return onSent(
                ProgressMessage.class,
                message -> message.body() instanceof ProgressMessage.Answer answer
                        ? new ProgressMessage(message.id(), change.apply(answer))
                        : message);
    }
}
