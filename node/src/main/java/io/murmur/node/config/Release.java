package io.murmur.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Identifies the release that this build belongs to. */
public final class Release {

    /** The Maven version of this build, such as {@code 1.2.0} or {@code 1.3.0-SNAPSHOT}. */
    public static final String VERSION = readVersion();

    private Release() {}

    private static String readVersion() {
        try {
            return Resources.toString(Resources.getResource(Release.class, "/io/murmur/node/release.txt"), UTF_8)
                    .strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
