package io.murmur.kafka;

import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;

/** Defines and validates the settings of the source and sink connectors. */
final class ConnectorSettings extends AbstractConfig {

    static final String VERSION =
            Objects.requireNonNullElse(ConnectorSettings.class.getPackage().getImplementationVersion(), "unknown");

    static final String CACHE = "murmur.cache";
    static final String TOPIC = "topic";
    static final String GROUP = "murmur.group";
    static final String MISSED_DELETIONS = "murmur.missed.deletions";
    static final String MAX_RECORD_BYTES = "murmur.max.record.bytes";
    static final String KEY = "murmur.key";
    static final String MODE = "murmur.mode";
    static final String ENVELOPE = "murmur.envelope";
    static final String UNCERTAIN_KEYS = "murmur.uncertain.keys";
    /** Kafka's default limit of a request, less the headers and the framing of a record. */
    private static final int DEFAULT_MAX_RECORD_BYTES = (1 << 20) - 512;

    private static final String SEEDS = "murmur.seeds";
    private static final String TLS = "murmur.tls";
    private static final String TRUST = "murmur.tls.trust";
    private static final String USER = "murmur.user";
    private static final String PASSWORD = "murmur.password";

    /**
     * Parses and validates a connector's settings.
     *
     * @throws ConfigException if a setting is invalid
     */
    ConnectorSettings(ConfigDef definition, Map<String, String> given) {
        super(definition, given, false);
    }

    static ConfigDef ofSource() {
        return common().define(TOPIC, ConfigDef.Type.STRING, Importance.HIGH, "The topic to publish changes to.")
                .define(
                        GROUP,
                        ConfigDef.Type.STRING,
                        null,
                        Importance.LOW,
                        "The Murmur consumer group that stores the position. Defaults to kafka-TOPIC.")
                .define(
                        MISSED_DELETIONS,
                        ConfigDef.Type.STRING,
                        "fail",
                        ValidString.in("fail", "warn"),
                        Importance.MEDIUM,
                        "The action when the cache was cleared, or a task lags by more than hint-window:"
                                + " fail, or warn and send all entries again.")
                .define(
                        MAX_RECORD_BYTES,
                        ConfigDef.Type.INT,
                        DEFAULT_MAX_RECORD_BYTES,
                        ConfigDef.Range.atLeast(1),
                        Importance.MEDIUM,
                        "The size of a key and its value above which a tombstone is sent instead.");
    }

    static ConfigDef ofSink() {
        return common().define(
                        KEY,
                        ConfigDef.Type.STRING,
                        "<key>",
                        (name, text) -> KeyTemplate.parse((String) text),
                        Importance.HIGH,
                        "The cache key template: text with <key>, <key.FIELD>, <value.FIELD> and <topic>.")
                .define(
                        MODE,
                        ConfigDef.Type.STRING,
                        "invalidate",
                        ValidString.in("refresh", "invalidate"),
                        Importance.HIGH,
                        "Whether to store each record's value (refresh) or delete its key (invalidate).")
                .define(
                        ENVELOPE,
                        ConfigDef.Type.STRING,
                        "none",
                        ValidString.in("none", "debezium"),
                        Importance.HIGH,
                        "Whether record values are Debezium change events.")
                .define(
                        UNCERTAIN_KEYS,
                        ConfigDef.Type.STRING,
                        "fail",
                        ValidString.in("fail", "clear", "trust"),
                        Importance.MEDIUM,
                        "The action for a change event whose cache key is uncertain: fail the task,"
                                + " clear the whole cache,"
                                + " or trust that null, zero and default values in the old row are real.");
    }

    private static ConfigDef common() {
        return new ConfigDef()
                .define(SEEDS, ConfigDef.Type.LIST, Importance.HIGH, "Seed nodes, as host:port.")
                .define(CACHE, ConfigDef.Type.STRING, Importance.HIGH, "The name of the cache.")
                .define(TLS, ConfigDef.Type.BOOLEAN, false, Importance.MEDIUM, "Whether to connect with TLS.")
                .define(
                        TRUST,
                        ConfigDef.Type.STRING,
                        null,
                        Importance.MEDIUM,
                        "A PEM file of trusted CA certificates. Enables TLS.")
                .define(
                        USER,
                        ConfigDef.Type.STRING,
                        null,
                        Importance.MEDIUM,
                        "A user who may read and write the cache.")
                .define(PASSWORD, ConfigDef.Type.PASSWORD, "", Importance.MEDIUM, "The user's password.");
    }

    /** Creates a client without waiting for a node, because Connect does not restart a task that fails at startup. */
    MurmurClient connect() {
        MurmurClient.Builder builder =
                MurmurClient.builder().clientName("kafka-connect").connectInBackground();
        getList(SEEDS).forEach(builder::seed);
        if (getString(TRUST) != null) {
            builder.tls(Path.of(getString(TRUST)));
        } else if (getBoolean(TLS)) {
            builder.tls();
        }
        String password = getPassword(PASSWORD).value();
        if (getString(USER) != null) {
            builder.credentials(getString(USER), password);
        } else if (!password.isEmpty()) {
            builder.token(password);
        }
        return builder.build();
    }

    /** Wraps a failure in a Connect exception, which is retriable if the failure is transient. */
    static ConnectException forConnect(MurmurException failure) {
        return failure.isTransient() ? new RetriableException(failure) : new ConnectException(failure);
    }
}
