package io.murmur.benchmarks.peers.hazelcast;

import com.hazelcast.map.EntryProcessor;
import java.util.Map;

/** Adds 1 to a counter that is stored as text. Runs on the members. */
final class Increment implements EntryProcessor<String, String, Long> {

    @Override
    public Long process(Map.Entry<String, String> entry) {
        long next = entry.getValue() == null ? 1 : Long.parseLong(entry.getValue()) + 1;
        entry.setValue(String.valueOf(next));
        return next;
    }
}
