package io.murmur.redis.script;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Flag that a script or a function has, in Redis' order. */
enum ScriptFlag {
    NO_WRITES(1),
    ALLOW_OOM(2),
    ALLOW_STALE(4),
    NO_CLUSTER(8),
    ALLOW_CROSS_SLOT_KEYS(16);

    private final int bit;

    ScriptFlag(int bit) {
        this.bit = bit;
    }

    /** Returns the bit that stands for it where flags are stored. */
    int bit() {
        return bit;
    }

    /** As Redis writes it. */
    String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the flag that Redis writes so; null when there is none. */
    static @Nullable ScriptFlag of(String text) {
        for (ScriptFlag flag : values()) {
            if (flag.text().equals(text)) {
                return flag;
            }
        }
        return null;
    }
}
