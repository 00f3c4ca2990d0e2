package com.example.shop;

import jakarta.servlet.http.HttpSession;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A shop with several instances. A customer may reach any of them, and any may fail. */
@SpringBootApplication
@EnableCaching
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "10s")
@RestController
public class Shop {
  private final Prices prices;
  private final Invoices invoices;

  Shop(Prices prices, Invoices invoices) {
    this.prices = prices;
    this.invoices = invoices;
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }

  @GetMapping("/prices/{product}")
  int price(@PathVariable String product) {
    return prices.of(product);
  }

  /** Adds a product to the customer's cart, and returns the cart's contents. */
  @PostMapping("/cart/{product}")
  List<String> addToCart(@PathVariable String product, HttpSession session) {
    session.setAttribute(product, Instant.now());
    return Collections.list(session.getAttributeNames());
  }

  /** Places an order, and returns its invoice number. */
  @PostMapping("/orders/{order}")
  long order(@PathVariable String order) throws InterruptedException {
    return invoices.write(order);
  }
}
