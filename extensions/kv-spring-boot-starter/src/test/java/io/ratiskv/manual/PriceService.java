package io.ratiskv.manual;

import io.ratiskv.client.KvMap;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;

/** The Spring bean of {@code docs/data-modelling.md}. */
class PriceService {
  interface Database {
    void savePrice(String item, long cents);
  }

  private final ApplicationEventPublisher events;
  private final Database database;
  private final KvMap<String, Long> prices;

  PriceService(ApplicationEventPublisher events, Database database, KvMap<String, Long> prices) {
    this.events = events;
    this.database = database;
    this.prices = prices;
  }

  record PriceChanged(String item, long cents) {}

  @Transactional
  public void changePrice(String item, long cents) {
    events.publishEvent(new PriceChanged(item, cents));
    database.savePrice(item, cents);
  }

  @TransactionalEventListener
  public void copyToStore(PriceChanged change) {
    prices.set(change.item(), change.cents());
  }
}
