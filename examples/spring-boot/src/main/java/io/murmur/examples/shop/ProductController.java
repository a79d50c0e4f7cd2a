package io.murmur.examples.shop;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The REST endpoints for reading and updating products. */
@RestController
public class ProductController {

    private final Products products;

    public ProductController(Products products) {
        this.products = products;
    }

    @GetMapping("/products/{id}")
    public Product find(@PathVariable long id) {
        return products.find(id);
    }

    @PutMapping("/products/{id}")
    public void change(@RequestBody Product product) {
        products.change(product);
    }
}
