package io.ratiskv.testkit;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.MapListener;
import io.ratiskv.client.Watch;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Slow
@ExtendWith(KvClusterExtension.class)
class KvMapOnAClusterTest {
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

  private final MapListener<String, Long> listener =
      new MapListener<>() {
        @Override
        public void state(Map<String, Long> entries) {
          events.add(entries.toString());
        }

        @Override
        public void changed(String key, Long previous, Long current) {
          events.add(key + ": " + previous + " -> " + current);
        }

        @Override
        public void undecodable(DecodingException failure) {
          events.add("undecodable " + failure.key());
        }
      };

  @Test
  @SuppressWarnings("try")
  void aListenerReceivesEachTypedChangeOnceAcrossAFailover(TestCluster cluster, KvClient client)
      throws InterruptedException {
    KvClient kv = client.withTimeout(Duration.ofMinutes(1));
    KvMap<String, Long> stock = KvMap.of(kv, "stock/", Codec.strings(), Codec.longs());
    stock.set("pears", 1L);
    try (Watch watch = stock.watch(listener)) {
      assertThat(events.poll(1, MINUTES)).isEqualTo("{pears=1}");
      stock.merge("pears", 2L, Long::sum);
      assertThat(events.poll(1, MINUTES)).isEqualTo("pears: 1 -> 3");

      cluster.killLeader();
      stock.remove("pears");
      kv.put("stock/plums", "many");
      stock.put("apples", 4L);
      assertThat(events.poll(1, MINUTES)).isEqualTo("pears: 3 -> null");
      assertThat(events.poll(1, MINUTES)).isEqualTo("undecodable stock/plums");
      assertThat(events.poll(1, MINUTES)).isEqualTo("apples: null -> 4");
    }
  }
}
