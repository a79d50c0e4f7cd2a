/**
 * Connectors for Kafka Connect. In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.kafka.ConnectorSettings}: the connectors' configuration.
 *   <li>{@link io.murmur.kafka.MurmurSourceConnector}, {@link io.murmur.kafka.MurmurSourceTask}: from a cache to a
 *       topic.
 *   <li>{@link io.murmur.kafka.MurmurSinkConnector}, {@link io.murmur.kafka.MurmurSinkTask}: from topics to a cache.
 *   <li>{@link io.murmur.kafka.RecordMapping}, {@link io.murmur.kafka.KeyTemplate},
 *       {@link io.murmur.kafka.ConnectData}: translate records to cache writes.
 *   <li>{@link io.murmur.kafka.DebeziumEvent}: which values of a Debezium event are reliable.
 * </ul>
 */
@NullMarked
package io.murmur.kafka;

import org.jspecify.annotations.NullMarked;
