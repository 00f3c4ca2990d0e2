package io.ratiskv.it.process;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A private network: a bridge that this JVM reaches, and for each server a network namespace with
 * one address on it. Packets between servers can be dropped in either direction; clients are
 * unaffected. Requires root, {@code ip} and {@code nft}.
 */
public final class PrivateNetwork implements AutoCloseable {
  /** An address range that is reserved for benchmarking. */
  private static final String RANGE = "198.18.";

  private static final String DROP = "counter drop";
  private static final String RESET = "meta l4proto tcp counter reject with tcp reset";
  private static final Pattern COUNTER = Pattern.compile("counter packets (\\d+)");
  private static final int FIRST_HOST = 2;

  /** A device name may have at most 15 characters. */
  private static final String DEVICE = "rkv" + ProcessHandle.current().pid();

  private final List<String> ids;
  private final String subnet = RANGE + ProcessHandle.current().pid() % 256 + ".";
  private final Thread shutdownHook = new Thread(this::remove, "network-end");

  /** Creates the bridge and one namespace per server. */
  public PrivateNetwork(List<String> ids) throws IOException {
    this.ids = List.copyOf(ids);
    dropOrphans();
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    try {
      Shell.run("ip", "link", "add", DEVICE, "type", "bridge");
      Shell.run("ip", "addr", "add", subnet + "1/24", "dev", DEVICE);
      Shell.run("ip", "link", "set", DEVICE, "up");
      for (String id : ids) {
        addNamespace(id);
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private void addNamespace(String id) throws IOException {
    String space = namespace(id);
    String end = DEVICE + "." + ids.indexOf(id);
    Shell.run("ip", "netns", "add", space);
    Shell.run("ip", "link", "add", end, "type", "veth", "peer", "name", "eth0", "netns", space);
    Shell.run("ip", "link", "set", end, "master", DEVICE, "up");
    Shell.run("ip", "-n", space, "addr", "add", host(id) + "/24", "dev", "eth0");
    Shell.run("ip", "-n", space, "link", "set", "eth0", "up");
    Shell.run("ip", "-n", space, "link", "set", "lo", "up");
  }

  private static void dropOrphans() throws IOException {
    for (String line : Shell.run("ip", "netns", "list").lines().toList()) {
      String space = line.split(" ", -1)[0];
      if (Leftovers.isOrphan(space)) {
        Shell.succeeds("ip", "netns", "del", space);
        Shell.succeeds("ip", "link", "del", "rkv" + space.split("-", -1)[1]);
      }
    }
  }

  private static String namespace(String id) {
    return Leftovers.name(id);
  }

  private String host(String id) {
    return subnet + (FIRST_HOST + ids.indexOf(id));
  }

  /** Returns the placement moved into the server's namespace. */
  public Placement place(Placement placement, String id) {
    return placement.at(host(id), List.of("ip", "netns", "exec", namespace(id)));
  }

  /** Drops all packets from the other servers to this one. */
  public void dropIncoming(String id) throws IOException {
    rules(id, DROP, "");
  }

  /** Drops all packets from this server to the others. */
  public void dropOutgoing(String id) throws IOException {
    rules(id, "", DROP);
  }

  /** Drops all packets between this server and the others. */
  public void isolate(String id) throws IOException {
    rules(id, DROP, DROP);
  }

  /** Drops the given percentage of packets in each direction. */
  public void lose(String id, int percent) throws IOException {
    String loss = "numgen random mod 100 < " + percent + " " + DROP;
    rules(id, loss, loss);
  }

  /** Resets all existing and new connections to the other servers. */
  public void reset(String id) throws IOException {
    rules(id, RESET, RESET);
  }

  private void rules(String id, String incoming, String outgoing) throws IOException {
    // Exclude the bridge's own address, which the clients use.
    String servers = subnet + FIRST_HOST + "-" + subnet + "254";
    List<String> rules = new ArrayList<>(List.of("flush ruleset", "table ip cut {"));
    if (!incoming.isEmpty()) {
      rules.add("chain in { type filter hook input priority 0;");
      rules.add("ip saddr " + servers + " " + incoming);
      rules.add("}");
    }
    if (!outgoing.isEmpty()) {
      rules.add("chain out { type filter hook output priority 0;");
      rules.add("ip daddr " + servers + " " + outgoing);
      rules.add("}");
    }
    rules.add("}");
    apply(id, String.join("\n", rules) + "\n");
  }

  /** Returns how many packets the current rules have matched. */
  public long dropped(String id) throws IOException {
    String rules = Shell.run("ip", "netns", "exec", namespace(id), "nft", "list", "ruleset");
    Matcher counters = COUNTER.matcher(rules);
    long packets = 0;
    while (counters.find()) {
      packets += Long.parseLong(counters.group(1));
    }
    return packets;
  }

  /** Removes the server's rules, so that all packets arrive. */
  public void heal(String id) throws IOException {
    apply(id, "flush ruleset\n");
  }

  private static void apply(String id, String rules) throws IOException {
    Shell.feed(rules, "ip", "netns", "exec", namespace(id), "nft", "-f", "-");
  }

  private void remove() {
    ids.forEach(id -> Shell.succeeds("ip", "netns", "del", namespace(id)));
    Shell.succeeds("ip", "link", "del", DEVICE);
  }

  /** Removes the network, even if processes still run in it. */
  @Override
  public void close() {
    remove();
    Hooks.remove(shutdownHook);
  }
}
