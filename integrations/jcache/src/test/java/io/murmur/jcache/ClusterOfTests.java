package io.murmur.jcache;

import io.murmur.testsupport.EmbeddedMurmur;
import org.jspecify.annotations.Nullable;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/** Starts one embedded node for all tests of this module, including the JCache TCK, and makes it the default URI. */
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
