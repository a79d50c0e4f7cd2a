/**
 * The node configuration.
 * <ul>
 *   <li>{@link io.murmur.node.config.NodeConfiguration}: the validated values, including
 *       {@link io.murmur.security.SecuritySettings}.
 *   <li>{@link io.murmur.node.config.Setting}: all keys, with their defaults and descriptions.
 *   <li>{@link io.murmur.node.config.SettingValue}: a raw value and its source; {@link io.murmur.node.config.Secret}: a
 *       value that is masked in output.
 *   <li>{@link io.murmur.node.config.ConfigurationReader}: reads the file, environment variables and flags.
 *   <li>{@link io.murmur.node.config.ConfigurationException}: reports an invalid setting.
 * </ul>
 */
@NullMarked
package io.murmur.node.config;

import org.jspecify.annotations.NullMarked;
