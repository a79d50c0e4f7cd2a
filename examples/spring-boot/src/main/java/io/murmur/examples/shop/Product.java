package io.murmur.examples.shop;

/** A product in the shop. */
public record Product(long id, String name, int cents) {}
