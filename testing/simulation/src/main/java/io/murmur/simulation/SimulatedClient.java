package io.murmur.simulation;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Message;
import io.murmur.simulation.Operation.Failed;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Read;
import io.murmur.simulation.Operation.Result;
import io.murmur.simulation.Operation.Written;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A scripted client that sends plain reads and writes over the simulated network. */
public final class SimulatedClient extends ScriptedClient<SimulatedCall, List<Result>> {

    private final History history;

    SimulatedClient(
            World world,
            NodeId id,
            String name,
            History history,
            ClientScript<SimulatedCall, List<Result>> script,
            ClientLibrary.@Nullable Factory javaClient) {
        super(world, id, name, script, javaClient);
        this.history = history;
    }

    @Override
    void invoke(SimulatedCall call) {
        long invokedNanos = world.nowNanos();
        library.call(
                call.coordinator(), call::request, outcome -> complete(call, invokedNanos, resultsOf(call, outcome)));
    }

    private List<Result> resultsOf(SimulatedCall call, ClientLibrary.Outcome outcome) {
        ClientReply reply = outcome.reply();
        if (reply == null) {
            return Collections.nCopies(call.targets().size(), new Failed("no reply", outcome.effectOf(null)));
        }
        List<ClientReply.Result> results = results(reply, call);
        if (results.size() != call.targets().size()) {
            world.violation(new Violation(
                    "a reply matches its request", world.formatter().of(reply)));
            return Collections.nCopies(call.targets().size(), new Failed("wrong reply", Effect.UNKNOWN));
        }
        return results.stream()
                .map(result -> result(result, outcome))
                .map(result -> call.isClear() && result instanceof Written ? new Written(null, 0) : result)
                .toList();
    }

    private static List<ClientReply.Result> results(Message message, SimulatedCall call) {
        if (call.isClear()) {
            return message instanceof ClientReply.One one
                    ? Collections.nCopies(call.targets().size(), one.result())
                    : List.of();
        }
        if (call.batched()) {
            return message instanceof ClientReply.Many many ? many.results() : List.of();
        }
        return message instanceof ClientReply.One one ? List.of(one.result()) : List.of();
    }

    private static Result result(ClientReply.Result result, ClientLibrary.Outcome outcome) {
        return switch (result) {
            case ClientReply.Value value -> read(value);
            case ClientReply.Written written -> new Written(written.version(), written.hintedAcks());
            case ClientReply.Failed failed -> new Failed(failed.failure().name(), outcome.effectOf(failed.failure()));
            default -> throw new IllegalStateException("not a reply to a plain request: " + result);
        };
    }

    /** Converts a read reply to a result for the history. */
    public static Read read(ClientReply.Value value) {
        Cell.Live cell = value.cell();
        return new Read(cell == null ? null : PaddedText.decode(cell.bytes()), value.seen());
    }

    private void complete(SimulatedCall call, long invokedNanos, List<Result> results) {
        for (int i = 0; i < results.size(); i++) {
            SimulatedCall.Target target = call.targets().get(i);
            Operation operation = new Operation(
                    name,
                    call.coordinator(),
                    target.key(),
                    call.level(),
                    call.sloppy(),
                    target.action(),
                    invokedNanos,
                    world.nowNanos(),
                    results.get(i));
            history.add(operation);
            count(operation);
        }
        finish(call, results);
    }

    private void count(Operation operation) {
        boolean isRead = operation.action() instanceof Get;
        if (operation.version() == null && operation.isAcknowledgedWrite()) {
            world.count("keys cleared");
        }
        switch (operation.result()) {
            case Read ignored when isRead -> world.count("reads done");
            case Written ignored
            when !isRead -> {
                world.count("writes done");
                if (operation.hintedAcks() > 0) {
                    world.count("writes done by fallback nodes");
                }
            }
            case Failed failed -> world.count((isRead ? "reads failed: " : "writes failed: ") + failed.reason());
            case Read ignored -> mismatch(operation);
            case Written ignored -> mismatch(operation);
        }
    }

    private void mismatch(Operation operation) {
        world.violation(
                new Violation("a reply matches its request", world.formatter().of(operation)));
    }
}
