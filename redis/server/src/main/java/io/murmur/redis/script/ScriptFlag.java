package io.murmur.redis.script;

import com.google.common.collect.Iterables;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The flags that a script or function can declare, in Redis' order. */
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

    /** Returns the flag's bit mask in the stored format. */
    int bit() {
        return bit;
    }

    /** Returns the flag's name in Redis, such as {@code no-writes}. */
    String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the flag with this Redis name, or null if there is none. */
    static @Nullable ScriptFlag of(String text) {
        return Iterables.find(List.of(values()), flag -> flag.text().equals(text), null);
    }
}
