package io.murmur.redis.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.session.AccessDenial;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.StubConnection;
import io.murmur.security.audit.AclLog;
import io.murmur.security.audit.AuditLog;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandAuditTest {

    @Test
    void deniedScriptCannotFloodEventLoop() {
        List<Runnable> queued = new ArrayList<>();
        EventLoop busyLoop = new DefaultEventLoop() {
            @Override
            public void execute(Runnable task) {
                queued.add(task);
            }
        };
        ClientSession session = new ClientSession(1, busyLoop, CacheSettings.named("test"), new StubConnection());
        AuditLog log = new AuditLog("a", () -> 0, null);
        CommandAudit audit = new CommandAudit(log);

        for (int i = 0; i < 1000; i++) {
            audit.recordDenial(session, AccessDenial.ofCommand("get", "test", "no"), true);
        }

        assertThat(queued).hasSize(CommandAudit.MAX_QUEUED_DENIALS);
        assertThat(log.aclLog().latest(10)).extracting(AclLog.Denial::count).containsExactly(1000L - queued.size());
    }
}
