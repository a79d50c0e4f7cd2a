package io.murmur.examples.shop;

import io.murmur.client.LeaseLostException;
import org.springframework.dao.EmptyResultDataAccessException;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** Maps exceptions to HTTP status codes. */
@RestControllerAdvice
public class ErrorStatuses {

    @ExceptionHandler(EmptyResultDataAccessException.class)
    @ResponseStatus(code = HttpStatus.NOT_FOUND, reason = "there is no such product")
    public void unknownProduct() {}

    /** Handles an {@code unlock} after the lock's lease has ended. */
    @ExceptionHandler(LeaseLostException.class)
    @ResponseStatus(code = HttpStatus.CONFLICT, reason = "another request may have stored a newer price")
    public void leaseLost() {}
}
