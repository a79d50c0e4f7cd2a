package io.murmur.quorum.plan;

/**
 * Count of owners towards a quorum rule: who has, who never will. Each owner counts once, however often its answer arrives. Pure, but for
 * being mutable.
 */
public final class ResponseTracker {

    private final ReplicaPlan placement;
    private final QuorumRule requirement;
    private int acknowledged;
    private int lost;

    /**
     * @param possible the owners that may answer; the others are lost from the start
     */
    public ResponseTracker(ReplicaPlan placement, QuorumRule requirement, int possible) {
        this.placement = placement;
        this.requirement = requirement;
        this.lost = placement.all() & ~possible;
    }

    public void acknowledge(int place) {
        acknowledged |= 1 << place;
        lost &= ~(1 << place);
    }

    /** This owner may answer with what was asked after all. */
    public void expect(int place) {
        lost &= ~(1 << place);
    }

    /** This owner will not answer with what was asked. Without effect once it has. */
    public void lose(int place) {
        lost |= (1 << place) & ~acknowledged;
    }

    public boolean isMet() {
        return requirement.isMetBy(acknowledged, placement);
    }

    /** Whether the requirement cannot be met any more, whoever may still answer. */
    public boolean isHopeless() {
        return !requirement.isMetBy(possible(), placement);
    }

    /** How many owners count towards the requirement so far. */
    public int counted() {
        return requirement.counted(acknowledged, placement);
    }

    /** Of how many that {@link #counted} speaks. */
    public int required() {
        return requirement.required(acknowledged, placement);
    }

    /** The owners that have acknowledged or may yet. */
    public int possible() {
        return placement.all() & ~lost;
    }

    public int acknowledged() {
        return acknowledged;
    }
}
