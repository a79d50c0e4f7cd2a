package io.murmur.peer;

/**
 * The progress of a node's data directory. It never decreases, unless the directory loses durable data.
 *
 * @param generation a number that increases with each start of the node
 * @param log the position up to which the commit log has been synced
 */
public record NodeProgress(long generation, LogPosition log) {
    public static final NodeProgress NONE = new NodeProgress(0, LogPosition.START);

    public boolean isAfter(NodeProgress other) {
        return generation == other.generation ? log.isAfter(other.log) : generation > other.generation;
    }

    @Override
    public String toString() {
        return log + " in generation " + generation;
    }
}
