package io.murmur.benchmarks.drills;

import io.murmur.benchmarks.callers.Networks;
import io.murmur.benchmarks.callers.Tally;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;

/** Drill in which one node is cut off again and again, and Jedis asks it in the spells between. */
final class Flapping {

    private static final int NODE = 2;
    private static final int CUTS = 5;
    private static final int CUT_SECONDS = 10;
    private static final int SPELL_MILLIS = 5_000;

    private Flapping() {}

    static void play(Drill drill) throws IOException, InterruptedException {
        long longestMillis = 0;
        Tally calls = new Tally();
        try (Networks networks = new Networks(Drill.NODES);
                LocalCluster nodes = drill.cluster.start(networks.withoutNames());
                Jedis redis = Drill.jedis(nodes, NODE)) {
            for (int cut = 0; cut < CUTS; cut++) {
                redis.set("before", "value");
                networks.cut(NODE);
                TimeUnit.SECONDS.sleep(CUT_SECONDS);
                networks.mend(NODE);
                longestMillis = Math.max(longestMillis, spell(redis, calls));
            }
        }
        drill.atMost("longest time from the end of a cut until the node serves for good, ms", longestMillis, 1_000);
        drill.atLeast("calls between " + CUTS + " cuts", calls.calls(), CUTS);
        drill.note("failed of those, before it served", calls.failed());
    }

    /** Returns after how many milliseconds the first call was answered of those that all succeeded. */
    private static long spell(Jedis redis, Tally calls) {
        long mended = System.nanoTime();
        long servesMillis = Long.MAX_VALUE;
        while (Drill.millisSince(mended) < SPELL_MILLIS) {
            try {
                redis.set("key-" + calls.calls(), "value");
                calls.answered(0);
                servesMillis = Math.min(servesMillis, Drill.millisSince(mended));
            } catch (JedisDataException e) {
                calls.failed(0, "SET", e);
                servesMillis = Long.MAX_VALUE;
            }
        }
        return Math.min(servesMillis, Drill.millisSince(mended));
    }
}
