package io.murmur.examples.shop;

import jakarta.servlet.http.HttpSession;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Keeps a shopping cart in the HTTP session, which all application instances share. */
@RestController
public class CartController {

    /** Each product has its own attribute, because concurrent changes of different attributes are merged. */
    private static final String QUANTITY = "quantity:";

    /** One line of the cart. */
    public record Item(Product product, int quantity) {}

    private final Products products;

    public CartController(Products products) {
        this.products = products;
    }

    @PutMapping("/cart/{id}")
    public Item put(@PathVariable long id, @RequestParam int quantity, HttpSession session) {
        if (quantity < 1) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "the quantity must be at least 1");
        }
        Product product = products.find(id);
        session.setAttribute(QUANTITY + id, quantity);
        return new Item(product, quantity);
    }

    @GetMapping("/cart")
    public List<Item> items(HttpSession session) {
        List<Item> items = new ArrayList<>();
        for (String name : Collections.list(session.getAttributeNames())) {
            if (name.startsWith(QUANTITY)) {
                long id = Long.parseLong(name.substring(QUANTITY.length()));
                items.add(new Item(products.find(id), (int) session.getAttribute(name)));
            }
        }
        return items;
    }

    @DeleteMapping("/cart")
    public void discard(HttpSession session) {
        session.invalidate();
    }
}
