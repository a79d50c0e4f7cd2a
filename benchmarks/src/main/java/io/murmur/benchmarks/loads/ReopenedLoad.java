package io.murmur.benchmarks.loads;

import com.google.common.io.Closer;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A load that is opened for each turn, because its subscriptions would slow down other rows. */
final class ReopenedLoad implements Load {

    /** Creates a load whose resources the closer releases. */
    interface Opener {
        Load open(Closer resources) throws Exception;
    }

    private final Opener opener;
    private Closer resources = Closer.create();
    private @Nullable Load open;

    ReopenedLoad(Clients clients, Opener opener) {
        this.opener = opener;
        clients.closeAtEnd(this::release);
    }

    @Override
    public void prepare() throws Exception {
        open = opener.open(resources);
        open.prepare();
    }

    @Override
    public Outcome run(Duration time) throws Exception {
        return Objects.requireNonNull(open).run(time);
    }

    @Override
    public void check() throws Exception {
        Objects.requireNonNull(open).check();
        release();
    }

    private void release() throws IOException {
        Closer used = resources;
        resources = Closer.create();
        used.close();
    }
}
