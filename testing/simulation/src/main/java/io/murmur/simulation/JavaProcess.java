package io.murmur.simulation;

import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A simulated client process that sends its requests through the Java client. */
final class JavaProcess extends ClientProcess {

    /** Receives the result of a request, or null if it got no reply; see {@link ClientLibrary.Outcome}. */
    interface Callback {
        void onDone(ClientReply.@Nullable Result result, boolean hasUnknownAttempt);
    }

    private final Supplier<NodeId> coordinators;
    private final ClientLibrary library;

    JavaProcess(Workload.Context context, int number, Supplier<NodeId> coordinators) {
        super(context.world(), new NodeId(-2, number), "client-" + number);
        this.coordinators = coordinators;
        this.library = Objects.requireNonNull(context.settings().javaClient()).create(world, this);
    }

    void call(ClientLibrary.RequestFactory request, Callback callback) {
        library.call(
                coordinators.get(),
                request,
                outcome -> callback.onDone(resultOf(outcome.reply()), outcome.hasUnknownAttempt()));
    }
}
