package io.murmur.kafka;

import io.murmur.protocol.feed.ConsumerGroupState;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.SourceConnector;

/**
 * A source connector that publishes a cache's changes to a topic, with removals as tombstones. Its tasks divide the
 * keys among themselves.
 */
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
        return Collections.nCopies(Math.min(maxTasks, ConsumerGroupState.SHARES), settings);
    }

    @Override
    public void stop() {}
}
