package io.murmur.examples.shop;

import java.io.Serializable;

/** A product in the shop. It is {@link Serializable} so that it can be cached. */
public record Product(long id, String name, int cents) implements Serializable {}
