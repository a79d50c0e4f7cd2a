package io.murmur.node.http.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.murmur.node.config.Setting;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The response of {@code /config}: the node's name, its data directory, and its settings by key. */
public record EffectiveConfig(String node, String data, Map<String, Value> settings) {

    /**
     * The effective value of a setting.
     *
     * @param configured the configured value, if it differs
     * @param source the source of the configured value
     */
    public record Value(
            String value,

            @JsonInclude(Include.NON_NULL) @JsonSetter(nulls = Nulls.SET) @Nullable
            String configured,

            String source) {}

    /** Returns a setting, which is empty if the node's release does not have it. */
    public Value setting(Setting setting) {
        return settings.getOrDefault(setting.key(), new Value("", null, ""));
    }
}
