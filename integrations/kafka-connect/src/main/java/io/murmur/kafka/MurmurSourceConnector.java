package io.murmur.kafka;

import io.murmur.protocol.feed.FollowerGroup;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.SourceConnector;

/** Connector that sends every change to a cache to a topic, removals as tombstones. Its tasks share the keys. */
public final class MurmurSourceConnector extends SourceConnector {

    private Map<String, String> settings = Map.of();

    @Override
    public String version() {
        return ConnectorSettings.VERSION;
    }

    @Override
    public ConfigDef config() {
        return ConnectorSettings.ofSource();
    }

    @Override
    public void start(Map<String, String> given) {
        settings = given;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return MurmurSourceTask.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int maxTasks) {
        return Collections.nCopies(Math.min(maxTasks, FollowerGroup.SHARES), settings);
    }

    @Override
    public void stop() {}
}
