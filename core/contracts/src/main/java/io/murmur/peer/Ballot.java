package io.murmur.peer;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.model.NodeId;

/**
 * A unique Paxos proposal number, higher than every ballot that its proposer has seen.
 *
 * @param round starts at 1; 0 is lower than every proposal
 * @param node the proposer
 */
public record Ballot(long round, NodeId node) implements Comparable<Ballot> {

    /** The lowest ballot, which no proposal uses. */
    public static final Ballot ZERO = new Ballot(0, new NodeId(0, 0));

    public Ballot {
        checkArgument(round >= 0, "ballot round must not be negative: %s", round);
    }

    @Override
    public int compareTo(Ballot other) {
        int byRound = Long.compare(round, other.round);
        return byRound != 0 ? byRound : node.compareTo(other.node);
    }

    @Override
    public String toString() {
        return round + "@" + node.abbreviated();
    }
}
