package io.murmur.examples.shop;

import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.ScriptResult;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Sells a limited stock, which Murmur holds. Each order joins a queue, from which {@link Orders} stores it. */
@RestController
public class SaleController {

    static final String CACHE = "sale";
    static final String ORDERS = "orders";

    private static final String STOCK = "stock:";

    /** Takes a unit and queues the order in one step, so that no crash can separate the two. */
    private static final String BUY = """
            if tonumber(redis.call('GET', KEYS[1]) or 0) < 1 then
              return nil
            end
            redis.call('DECR', KEYS[1])
            return redis.call('XADD', KEYS[2], '*', 'body', ARGV[1])
            """;

    private final Cache<String, Long> sale;
    private final Products products;

    public SaleController(MurmurClient murmur, Products products) {
        murmur.createCacheIfAbsent(CACHE, CacheOptions.defaults().noEviction());
        this.sale = murmur.cache(CACHE, Codec.string(), Codec.decimal());
        this.products = products;
    }

    /** Returns the units that are left of each product. */
    @GetMapping("/sale")
    public Map<String, Long> stock() {
        Map<String, Long> units = new TreeMap<>();
        sale.entries(STOCK).forEach(entry -> units.put(entry.getKey().substring(STOCK.length()), entry.getValue()));
        return units;
    }

    /** Adds units to the sale, or withdraws them if the number is negative. Returns the new stock. */
    @PostMapping("/sale/{id}/stock")
    public long changeStock(@PathVariable long id, @RequestParam long units) {
        return sale.incrementWithin(STOCK + products.find(id).id(), units, 0, Long.MAX_VALUE)
                .orElseThrow(() -> new ResponseStatusException(HttpStatus.CONFLICT, "fewer units are left"));
    }

    /** Buys one unit, and returns the id of the order. */
    @PostMapping("/sale/{id}/orders")
    public String buy(@PathVariable long id) {
        ScriptResult order = sale.eval(BUY, List.of(STOCK + id, ORDERS), List.of(id));
        if (order.isNil()) {
            throw new ResponseStatusException(HttpStatus.GONE, "the product is sold out");
        }
        return order.asString();
    }
}
