/**
 * The Java client for Murmur. Start at {@link io.murmur.client.MurmurClient}.
 *
 * <p>Jackson, Micrometer and OpenTelemetry are optional: an application that uses one must require its module.
 */
module io.murmur.client {
    requires transitive io.netty.transport;
    requires com.github.benmanes.caffeine;
    requires io.murmur.transport;
    requires java.sql;
    requires org.slf4j;
    requires static com.fasterxml.jackson.databind;
    requires static io.opentelemetry.api;
    requires static io.opentelemetry.context;
    requires static micrometer.core;
    requires static org.jspecify;
    requires static tools.jackson.databind;

    exports io.murmur.client;
    exports io.murmur.client.telemetry;
}
