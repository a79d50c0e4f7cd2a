package io.murmur.redis.session;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.List;
import java.util.function.Consumer;

/**
 * Command that is about to run, or to be queued for a transaction.
 *
 * @param cache that of its keys
 * @param keys hashes of the keys that it is about
 */
public record ResolvedCommand(Command command, CommandRequest request, Levels levels, CacheSettings cache, int[] keys) {

    /** Returns whether it runs while no other of its connection does. */
    public boolean isAlone() {
        return keys.length == 0 || !command.keys().areAll() || command.flags().contains(Command.Flag.BLOCKING);
    }

    /** Returns whether it ends the silence that a client has asked for: then it is answered. */
    public boolean isReplyOn() {
        return command.name().equals("reset") || (command.name().equals("client|reply") && request.is(2, "on"));
    }

    /** Returns the keys that it is about. */
    public List<byte[]> keyWords() {
        return command.keys().of(request);
    }

    /** Runs it as a part of another call. */
    public void run(CommandCall whole, Consumer<Reply> then) {
        CommandRecorder inner = whole.session().newRecorder();
        long beganNanos = System.nanoTime();
        CommandCall part = new CommandCall(this, whole.session(), reply -> {
            inner.add(this, false, System.nanoTime() - beganNanos, reply);
            inner.publish();
            then.accept(reply);
        });
        part.goOn(() -> command.handler().run(part));
    }

    /**
     * Runs it on staged keys, and returns its answer.
     *
     * @param isOfScript whether a script asks for it, and not a transaction
     */
    public Reply runOn(StagingArea staged, ClientSession session, boolean isOfScript) {
        long beganNanos = System.nanoTime();
        Reply reply = answerOn(staged, session);
        staged.commandsOf(session).add(this, isOfScript, System.nanoTime() - beganNanos, reply);
        return reply;
    }

    /** The same, of which nobody else is told. */
    public Reply answerOn(StagingArea staged, ClientSession session) {
        Reply[] answer = {null};
        CommandCall call = new CommandCall(this, session, staged, reply -> answer[0] = reply);
        try {
            command.handler().run(call);
        } catch (CommandRefusal e) {
            return e.reply();
        }
        Reply told = answer[0];
        return told == null ? Reply.error("ERR " + command.name() + " is not done in a transaction or a script") : told;
    }
}
