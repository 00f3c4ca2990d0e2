package com.example.shop;

import io.ratiskv.client.Entry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.recipes.KvLock;
import java.time.Duration;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Gives invoices consecutive numbers, and sends each invoice once. */
@Component
class Invoices {
  private final KvClient kv;
  private final KvLock lock;

  Invoices(KvClient kv) {
    this.kv = kv;
    this.lock = new KvLock(kv, "shop/invoice", Duration.ofSeconds(10));
  }

  /** Returns the order's invoice number. Repeated calls return the same number. */
  long write(String order) throws InterruptedException {
    try (KvLock.Held held = lock.acquire()) {
      String known = kv.get("number/" + order).valueAsString("");
      if (!known.isEmpty()) {
        return Long.parseLong(known);
      }
      long number = Long.parseLong(kv.get("last-number").valueAsString("0")) + 1;
      Transaction invoice =
          new Transaction()
              .when(held.key(), If.exists())
              .put("last-number", Long.toString(number))
              .put("number/" + order, Long.toString(number))
              .put("to-send/" + order, "");
      if (!kv.commit(invoice).applied()) {
        throw new IllegalStateException("another instance has the lock");
      }
      return number;
    }
  }

  @Scheduled(fixedRate = 500)
  @SchedulerLock(name = "send-invoices")
  public void send() {
    try (Stream<Entry> waiting = kv.scan(KeyRange.prefix("to-send/"))) {
      waiting.map(Entry::keyAsString).forEach(this::send);
    }
  }

  private void send(String invoice) {
    kv.commit(
        new Transaction()
            .when(invoice, If.exists())
            .delete(invoice)
            .increment(invoice.replace("to-send/", "sent/"), 1));
  }
}
