package io.murmur.examples.shop;

import io.murmur.client.FencedLock;
import io.murmur.client.MurmurClient;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Copies prices from the supplier, so that an older quote never replaces a newer one. */
@RestController
public class PriceController {

    private final MurmurClient murmur;
    private final SupplierApi supplier;
    private final Products products;

    public PriceController(MurmurClient murmur, SupplierApi supplier, Products products) {
        this.murmur = murmur;
        this.supplier = supplier;
        this.products = products;
    }

    @PostMapping("/products/{id}/reprice")
    public Product reprice(@PathVariable long id) {
        Product product = products.find(id);
        FencedLock lock = murmur.lock("price:" + id);
        if (!lock.tryLock()) {
            throw new ResponseStatusException(HttpStatus.CONFLICT, "another request is updating the price");
        }
        try {
            int cents = supplier.quote(id);
            // This process could pause here until its lease ends. The token lets the database reject the late write.
            if (!products.setPrice(id, cents, lock.fencingToken())) {
                throw new ResponseStatusException(HttpStatus.CONFLICT, "another request has stored a newer price");
            }
            return new Product(id, product.name(), cents);
        } finally {
            lock.unlock();
        }
    }
}
