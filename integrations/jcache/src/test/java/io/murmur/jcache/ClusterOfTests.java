package io.murmur.jcache;

import io.murmur.testsupport.EmbeddedMurmur;
import org.jspecify.annotations.Nullable;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/** The cluster that all tests of this module use, those of JCache's own kit as well: it is what the default URI names. */
public final class ClusterOfTests implements LauncherSessionListener {

    private @Nullable EmbeddedMurmur murmur;

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        murmur = EmbeddedMurmur.start();
        System.setProperty(MurmurCachingProvider.DEFAULT_URI, "murmur://" + murmur.address());
    }

    @Override
    public void launcherSessionClosed(LauncherSession session) {
        if (murmur != null) {
            murmur.close();
        }
    }
}
