package io.murmur.redis.command.admin;

import io.murmur.redis.monitor.CommandObserver;
import io.murmur.redis.pubsub.KeyTracking;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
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
     * @throws CommandException if the value is invalid
     */
    @Nullable
    Runnable change(String name, byte[] value) {
        Setting setting = settings.get(name);
        if (setting == null) {
            return null;
        }
        long number =
                CommandRequest.integer(value, ConfigTable.failure(name, "argument couldn't be parsed into an integer"));
        if (number < setting.min()) {
            throw new CommandException(ConfigTable.failure(
                    name, "argument must be between " + setting.min() + " and " + Long.MAX_VALUE + " inclusive"));
        }
        return () -> setting.change().accept(number);
    }
}
