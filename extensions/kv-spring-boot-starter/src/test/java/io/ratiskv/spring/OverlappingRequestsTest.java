package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import io.ratiskv.testkit.KvClusterExtension;
import java.io.Serializable;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Currency;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.session.MapSession;
import org.springframework.session.Session;

/**
 * Compares overlapping requests with the same requests on one session in memory, as a servlet
 * container keeps it. A <i>family</i> is the carts that share a customer, and only one request at a
 * time changes it.
 */
@Slow
@ExtendWith(KvClusterExtension.class)
class OverlappingRequestsTest {
  private static final int FAMILIES = 4;

  /** Objects that are the same in every request. Each family's customer has one. */
  private static final List<Object> CONSTANTS =
      List.of(Locale.UK, Currency.getInstance("EUR"), ZoneOffset.UTC, Plan.FREE, List.of());

  static final class Plan implements Serializable {
    private static final long serialVersionUID = 1;
    static final Plan FREE = new Plan();

    private Object readResolve() {
      return FREE;
    }
  }

  /** Has no {@code hashCode}, so each request sees a set of these in another order. */
  static final class Badge implements Serializable {
    private static final long serialVersionUID = 1;
    final int level;

    Badge(int level) {
      this.level = level;
    }
  }

  static final class Customer implements Serializable {
    private static final long serialVersionUID = 1;
    final HashSet<Object> tags = new HashSet<>(Set.of("new"));
    Serializable constant;
    int address;
  }

  record Cart(Customer customer, List<Integer> items) implements Serializable {}

  @Test
  void requestsThatChangeDifferentGroupsOfAttributesKeepAllChangesAndSharedObjects(KvClient kv) {
    JavaObjects objects = new JavaObjects(List.of("io.ratiskv.spring"), null);
    var sessions =
        new KvSessionRepository(kv, new SessionFormat("s/", Duration.ofHours(1), objects));
    long first = TestSeed.next();
    for (long seed = first; seed < first + TestSeed.trials(30); seed++) {
      check(sessions, seed);
    }
  }

  private static void check(KvSessionRepository sessions, long seed) {
    Random random = new Random(seed);
    List<Object> constants = new ArrayList<>(CONSTANTS);
    Collections.shuffle(constants, random);
    Session model = new MapSession();
    KvSession created = sessions.createSession();
    logIn(model, constants);
    logIn(created, constants);
    sessions.save(created);
    for (int round = 0; round < 4; round++) {
      List<KvSession> requests =
          IntStream.range(0, 2 + random.nextInt(2))
              .mapToObj(_ -> sessions.findById(created.getId()))
              .toList();
      for (int family = 0; family < FAMILIES; family++) {
        Consumer<Session> change = change(random, family);
        change.accept(model);
        change.accept(requests.get(random.nextInt(requests.size())));
      }
      // Any request may store a family's constant, unless that could reorder the family's set.
      int family = 1 + random.nextInt(FAMILIES - 1);
      String name = "setting" + family;
      model.setAttribute(name, constants.get(family));
      requests.get(random.nextInt(requests.size())).setAttribute(name, constants.get(family));

      requests.forEach(sessions::save);

      assertThat(describe(sessions.findById(created.getId())))
          .as("round %d of seed %d", round, seed)
          .isEqualTo(describe(model));
    }
  }

  private static void logIn(Session session, List<Object> constants) {
    for (int family = 0; family < FAMILIES; family++) {
      Customer customer = new Customer();
      customer.constant = (Serializable) constants.get(family);
      if (family == 0) {
        IntStream.range(0, 5).mapToObj(Badge::new).forEach(customer.tags::add);
      }
      session.setAttribute("customer" + family, customer);
      session.setAttribute("cart" + family, new Cart(customer, new ArrayList<>()));
    }
  }

  private static Consumer<Session> change(Random random, int family) {
    int number = random.nextInt(100);
    String customer = "customer" + family;
    String cart = "cart" + family;
    String saved = "saved" + family;
    return switch (random.nextInt(7)) {
      case 0, 1 -> session -> session.<Cart>getAttribute(cart).items().add(number);
      case 2 -> session -> session.<Customer>getAttribute(customer).address = number;
      case 3 ->
          session ->
              session.setAttribute(
                  saved,
                  new Cart(session.getAttribute(customer), new ArrayList<>(List.of(number))));
      case 4 -> session -> session.setAttribute(saved, session.getAttribute(cart));
      case 5 -> session -> session.removeAttribute(saved);
      default -> session -> assertThat(session.<Cart>getAttribute(cart)).isNotNull();
    };
  }

  /** Returns each attribute's content, with a number for each distinct customer and cart. */
  private static Map<String, Object> describe(Session session) {
    IdentityHashMap<Object, Integer> numbers = new IdentityHashMap<>();
    Map<String, Object> attributes = new TreeMap<>();
    for (String name : new TreeSet<>(session.getAttributeNames())) {
      attributes.put(name, describe(session.getAttribute(name), numbers));
    }
    return attributes;
  }

  private static Object describe(Object value, IdentityHashMap<Object, Integer> numbers) {
    return switch (value) {
      case Customer it -> List.of(number(it, numbers), it.address, it.tags.size(), it.constant);
      case Cart it -> List.of(number(it, numbers), it.items(), describe(it.customer(), numbers));
      default -> value;
    };
  }

  private static String number(Object object, IdentityHashMap<Object, Integer> numbers) {
    return "#" + numbers.computeIfAbsent(object, _ -> numbers.size());
  }
}
