package io.murmur.redis.command.admin;

import io.murmur.redis.monitor.CommandObserver;
import io.murmur.redis.pubsub.KeyTracking;
import io.murmur.security.audit.AclLog;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The integer parameters that CONFIG SET changes only on this node. Changes are lost on restart. */
final class NodeLocalConfig {

    private record Setting(long min, LongSupplier value, LongConsumer change) {}

    private final Map<String, Setting> settings;

    NodeLocalConfig(CommandObserver observer, KeyTracking tracking, AclLog aclLog) {
        this.settings = Map.of(
                "acllog-max-len",
                new Setting(0, aclLog::maxLength, aclLog::maxLength),
                "latency-monitor-threshold",
                new Setting(0, observer.slowLog()::spikeMillis, observer.slowLog()::spikeMillis),
                "slowlog-log-slower-than",
                new Setting(-1, observer.slowLog()::thresholdMicros, observer.slowLog()::thresholdMicros),
                "slowlog-max-len",
                new Setting(0, observer.slowLog()::maxLength, observer.slowLog()::maxLength),
                "tracking-table-max-keys",
                new Setting(0, tracking::maxKeys, tracking::maxKeys));
    }

    void addTo(Map<String, String> table) {
        settings.forEach(
                (name, setting) -> table.put(name, Long.toString(setting.value().getAsLong())));
    }

    /**
     * Validates a value and returns the action that applies it, or null if the parameter is not node-local.
     *
     * @throws io.murmur.redis.resp.CommandException if the value is invalid
     */
    @Nullable
    Runnable change(String name, byte[] value) {
        Setting setting = settings.get(name);
        if (setting == null) {
            return null;
        }
        long number = ConfigTable.integer(name, value, setting.min(), Long.MAX_VALUE);
        return () -> setting.change().accept(number);
    }
}
