package io.murmur.examples.shop;

import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/** Reads and updates products in the database, and caches the reads. */
@Service
public class Products {

    private final JdbcClient database;

    public Products(JdbcClient database) {
        this.database = database;
    }

    @Cacheable(cacheNames = "products", sync = true)
    public Product find(long id) {
        return database.sql("select * from product where id = ?")
                .param(id)
                .query(Product.class)
                .single();
    }

    @CacheEvict(cacheNames = "products", key = "#product.id")
    public void change(Product product) {
        database.sql("update product set name = ?, cents = ? where id = ?")
                .params(product.name(), product.cents(), product.id())
                .update();
    }

    /** Sets a price unless a later holder of the lock has set one, and returns whether it did. */
    @CacheEvict(cacheNames = "products", key = "#id")
    public boolean setPrice(long id, int cents, long fencingToken) {
        int rows = database.sql("update product set cents = ?, fencing_token = ? where id = ? and fencing_token <= ?")
                .params(cents, fencingToken, id, fencingToken)
                .update();
        return rows == 1;
    }
}
