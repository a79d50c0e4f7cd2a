package io.murmur.node.config;

import com.google.common.collect.Maps;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Recognizes the environment variables that Kubernetes sets for each Service in a pod's namespace. For a Service named
 * {@code murmur} or {@code murmur-http}, they look like settings, and {@code MURMUR_PORT} and {@code MURMUR_HTTP_PORT}
 * even have a setting's name.
 */
final class ServiceLinks {

    private static final Pattern NAME =
            Pattern.compile(".+_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_\\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?)");
    private static final Pattern URL = Pattern.compile("(tcp|udp|sctp)://.+:\\d+");

    private ServiceLinks() {}

    /** Returns the environment without the variables of Services. */
    static Map<String, String> removeFrom(Map<String, String> environment) {
        return Maps.filterEntries(environment, variable -> !isLink(variable.getKey(), variable.getValue()));
    }

    private static boolean isLink(String name, String value) {
        return NAME.matcher(name).matches()
                || (name.endsWith("_PORT") && URL.matcher(value).matches());
    }
}
