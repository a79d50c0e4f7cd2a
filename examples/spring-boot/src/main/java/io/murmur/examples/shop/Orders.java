package io.murmur.examples.shop;

import io.murmur.client.QueueMessage;
import io.murmur.spring.MurmurQueueListener;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/** Stores the orders of the sale in the database, at a pace that it can take. */
@Service
public class Orders {

    private final JdbcClient database;

    public Orders(JdbcClient database) {
        this.database = database;
    }

    /** A message can be delivered twice, so its id is the primary key. */
    @MurmurQueueListener(value = SaleController.ORDERS, cache = SaleController.CACHE, concurrency = "8")
    public void store(QueueMessage<Long> order) {
        database.sql("insert into sale_order values (?, ?) on conflict do nothing")
                .params(order.id(), order.body())
                .update();
    }
}
