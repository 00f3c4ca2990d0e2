package com.example.shop;

import io.ratiskv.client.KvClient;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.stereotype.Component;

/** Prices are slow to compute, so all instances share one cache. */
@Component
class Prices {
  private final KvClient kv;

  Prices(KvClient kv) {
    this.kv = kv;
  }

  @Cacheable(cacheNames = "prices", sync = true)
  public int of(String product) {
    long _ = kv.increment("asked/" + product, 1);
    return 10 * product.length();
  }
}
