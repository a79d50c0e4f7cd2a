package io.murmur.node;

import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.engine.Receiver;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.ExternalAddress;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.Requester;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Serves connections from outside the nodes' network, by putting the external addresses into the rings sent to clients. */
record ExternalReceiver(Receiver delegate, Engine engine) implements Receiver.Forwarding {

    @Override
    public void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply) {
        if (request instanceof ClientRequest.GetRing) {
            // Fetch the addresses first, because the reply holds the current time and must not wait.
            engine.queryCluster(ClusterView::externalAddresses)
                    .thenAcceptAsync(
                            addresses -> delegate.call(
                                    request,
                                    sinceNanos,
                                    requester,
                                    callerLoop,
                                    response -> reply.accept(translate(response, addresses))),
                            callerLoop);
        } else {
            delegate.call(request, sinceNanos, requester, callerLoop, reply);
        }
    }

    private static ClientReply translate(ClientReply response, Map<NodeId, ExternalAddress> addresses) {
        if (!(response instanceof ClientReply.RingReply reply)) {
            return response;
        }
        Ring ring = reply.ring().withAddresses(member -> {
            ExternalAddress external = addresses.get(member.id());
            return external == null ? member : external.applyTo(member);
        });
        return new ClientReply.RingReply(reply.id(), reply.epoch(), ring, reply.wallMillis(), reply.leadMillis());
    }
}
