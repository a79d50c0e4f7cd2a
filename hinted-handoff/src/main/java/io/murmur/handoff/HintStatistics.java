package io.murmur.handoff;

import io.murmur.model.Counters;

/** A snapshot of a shard's hint statistics, and of the number of dropped hints by reason. */
public record HintStatistics(Counters<HintCounter> counters, Counters<DropReason> drops) {

    public long get(HintCounter counter) {
        return counters.get(counter);
    }
}
