package io.murmur.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.testsupport.EmbeddedCluster;
import io.murmur.testsupport.MurmurExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests annotated queue listeners, in an application that finds its node through a bean. */
@Timeout(60)
@ExtendWith(MurmurExtension.class)
class QueueListenersTest {

    record Order(int id) {}

    static class Orders {

        final List<Order> shipped = new CopyOnWriteArrayList<>();
        final List<Long> attempts = new CopyOnWriteArrayList<>();

        @MurmurQueueListener(value = "${orders.queue}", concurrency = "2")
        void ship(Order order) {
            shipped.add(order);
        }

        @MurmurQueueListener(value = "mails", backoff = "1ms", maxDeliveries = "2")
        void fail(QueueMessage<String> mail) throws IOException {
            attempts.add(mail.deliveryCount());
            throw new IOException("no mail server");
        }
    }

    static class Asynchronous {

        @MurmurQueueListener("orders")
        CompletableFuture<String> ship(String order) {
            return CompletableFuture.completedFuture(order);
        }
    }

    private static ApplicationContextRunner application(EmbeddedCluster cluster, Class<?> bean) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(MurmurAutoConfiguration.class))
                .withBean(MurmurConnectionDetails.class, () -> cluster::seeds)
                .withPropertyValues("orders.queue=orders")
                .withBean(bean);
    }

    @Test
    void runsListenersWhileTheApplicationRuns(EmbeddedCluster cluster, MurmurClient client) {
        Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
        QueueView<String> queue = cache.queueView("orders", Codec.string());
        queue.send("{\"id\": 7}");
        cache.queueView("mails", Codec.string()).send("hello");

        application(cluster, Orders.class).run(context -> {
            Orders orders = context.getBean(Orders.class);
            Nodes.await(() -> queue.size() == 0
                    && cache.queueView("mails:failed", Codec.string()).size() == 1);
            assertThat(orders.shipped).containsExactly(new Order(7));
            assertThat(orders.attempts).containsExactly(1L, 2L);

            context.stop();
            queue.send("later");
            assertThat(queue.receive(Duration.ZERO).orElseThrow().deliveryCount())
                    .isOne();
        });
    }

    @Test
    void rejectsMethodThatReturnsBeforeItHasProcessedTheMessage(EmbeddedCluster cluster) {
        application(cluster, Asynchronous.class)
                .run(context -> assertThat(context).getFailure().hasMessageContaining("return void"));
    }
}
