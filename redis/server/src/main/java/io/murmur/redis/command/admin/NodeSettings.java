package io.murmur.redis.command.admin;

import io.murmur.redis.monitor.CommandWatch;
import io.murmur.redis.pubsub.KeyTracking;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Settings that CONFIG SET changes at this node alone, until it is started anew: whole numbers. */
final class NodeSettings {

    private record Setting(long least, LongSupplier value, LongConsumer change) {}

    private final Map<String, Setting> settings;

    NodeSettings(CommandWatch watch, KeyTracking tracking) {
        this.settings = Map.of(
                "acllog-max-len",
                new Setting(0, watch.aclLog()::maxLength, watch.aclLog()::maxLength),
                "latency-monitor-threshold",
                new Setting(0, watch::spikeMillis, watch::spikeMillis),
                "slowlog-log-slower-than",
                new Setting(-1, watch::slowMicros, watch::slowMicros),
                "slowlog-max-len",
                new Setting(0, watch.slowLog()::maxLength, watch.slowLog()::maxLength),
                "tracking-table-max-keys",
                new Setting(0, tracking::mostKeys, tracking::mostKeys));
    }

    void addTo(Map<String, String> table) {
        settings.forEach(
                (name, setting) -> table.put(name, Long.toString(setting.value().getAsLong())));
    }

    /**
     * Returns what changes a setting; null when this is none of these.
     *
     * @throws CommandRefusal when it cannot have that value
     */
    @Nullable
    Runnable change(String name, byte[] value) {
        Setting setting = settings.get(name);
        if (setting == null) {
            return null;
        }
        long number =
                CommandRequest.integer(value, ConfigTable.failure(name, "argument couldn't be parsed into an integer"));
        if (number < setting.least()) {
            throw new CommandRefusal(ConfigTable.failure(
                    name, "argument must be between " + setting.least() + " and " + Long.MAX_VALUE + " inclusive"));
        }
        return () -> setting.change().accept(number);
    }
}
