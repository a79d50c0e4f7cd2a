package io.murmur.node.config;

/** Thrown for an invalid configuration. The one-line message names the setting, its value, its source and the fix. */
public final class ConfigurationException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public ConfigurationException(String message) {
        super(message);
    }
}
