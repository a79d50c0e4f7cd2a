package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.config.Release;
import io.murmur.node.config.SettingValue;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.Routes;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.EffectiveConfig;
import io.murmur.redis.server.RespServer;
import io.murmur.redis.session.ServerMode;
import java.util.LinkedHashMap;
import java.util.Map;

/** Serves {@code /config}, the effective settings, and {@code /version}. */
final class ConfigEndpoints implements HttpEndpointGroup {

    private final NodeView node;

    ConfigEndpoints(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        routes.get("/config", (request, responder) -> responder.json(config()));
        routes.get("/version", (request, responder) -> responder.json(version()));
    }

    private EffectiveConfig config() {
        NodeConfiguration configuration = node.configuration();
        Map<String, EffectiveConfig.Value> settings = new LinkedHashMap<>();
        for (SettingValue configured : configuration.rawValues()) {
            String value = effectiveValue(configured);
            String said = value.equals(configured.displayValue()) ? null : configured.displayValue();
            settings.put(configured.setting().key(), new EffectiveConfig.Value(value, said, configured.source()));
        }
        String data = configuration.data().toAbsolutePath().normalize().toString();
        return new EffectiveConfig(configuration.name(), data, settings);
    }

    /** Returns a setting's effective value, resolving automatic values such as port 0. */
    private String effectiveValue(SettingValue configured) {
        NodeConfiguration configuration = node.configuration();
        return switch (configured.setting()) {
            case DATA -> configuration.data().toAbsolutePath().normalize().toString();
            case ADVERTISED_HOST -> configuration.advertisedHost();
            case HTTP_PORT -> Integer.toString(node.httpPort());
            case RESP_PORT -> node.respServer() == null ? configured.displayValue() : Integer.toString(node.respPort());
            case RESP_CLUSTER_MODE_PORT -> boundPort(ServerMode.CLUSTER, configured);
            case RESP_SENTINEL_PORT -> boundPort(ServerMode.SENTINEL, configured);
            case INITIAL_NODES -> Integer.toString(configuration.initialNodes());
            case SHARDS -> Integer.toString(configuration.shards());
            default -> configured.displayValue();
        };
    }

    private String boundPort(ServerMode mode, SettingValue configured) {
        RespServer resp = node.respServer();
        return resp == null || resp.port(mode) == 0 ? configured.displayValue() : Integer.toString(resp.port(mode));
    }

    private ObjectNode version() {
        Runtime.Version java = Runtime.version();
        return ApiJson.object()
                .put("release", Release.VERSION)
                .put("newestVersion", ClusterVersion.SUPPORTED.newest())
                .put("java", java.toString())
                .put("vm", System.getProperty("java.vm.name") + " by " + System.getProperty("java.vm.vendor"))
                .put("os", System.getProperty("os.name") + " " + System.getProperty("os.version"))
                .put("architecture", System.getProperty("os.arch"))
                .put("processors", Runtime.getRuntime().availableProcessors());
    }
}
