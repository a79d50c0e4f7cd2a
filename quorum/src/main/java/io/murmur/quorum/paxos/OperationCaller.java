package io.murmur.quorum;

import io.murmur.kernel.data.Version;
import io.murmur.kernel.message.ClientReply;
import io.murmur.kernel.message.ClientReply.Result;
import io.murmur.kernel.message.Failure;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Caller of an atomic operation that has no request: its outcome is noted here before the call's trace ends, and then told. */
final class OperationCaller<R> implements TraceRecorder.Caller {

    private final SlowCalls slowCalls;
    private final Consumer<CasOutcome<R>> then;
    private @Nullable CasOutcome<R> outcome;

    OperationCaller(SlowCalls slowCalls, Consumer<CasOutcome<R>> then) {
        this.slowCalls = slowCalls;
        this.then = then;
    }

    @Override
    public void answer(Result result, @Nullable TraceRecorder track) {
        slowCalls.addIfSlow(track);
        then.accept(Objects.requireNonNull(outcome));
    }

    /** Returns what is to be told the outcome, and ends the call's trace with it. */
    CasCall.Told<R> of(TraceRecorder track, QuorumCounters counters) {
        return new CasCall.Told<>() {
            @Override
            public void done(R answer, @Nullable Version version, int holders, int required) {
                counters.changes++;
                outcome = new CasOutcome.Done<>(answer, version, holders);
                track.end(new ClientReply.Value(null, version, holders));
            }

            @Override
            public void failed(Failure failure) {
                counters.changesFailed++;
                outcome = new CasOutcome.Failed<>(failure);
                track.end(new ClientReply.Failed(failure));
            }
        };
    }
}
