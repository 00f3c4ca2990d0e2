package kvbench;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A store under test: how to start its servers on this machine, and how to open a client. */
public abstract class Cluster {

  protected Path dir;
  protected int basePort;
  protected Map<String, String> options;

  final void init(Path dir, int basePort, Map<String, String> options) {
    this.dir = dir;
    this.basePort = basePort;
    this.options = options;
  }

  public int size() {
    return 3;
  }

  /** Returns the durability and consistency settings in force, in one line. */
  public abstract String settings();

  /**
   * Returns the command that starts one server. It is called again for each restart, which keeps
   * the server's directory.
   */
  public abstract List<String> command(int id) throws IOException;

  /**
   * Opens a client.
   *
   * @param pinned true if the client may be bound to one server, false if it must fail over
   */
  public abstract Target open(int index, boolean pinned) throws Exception;

  /** Returns the id of the current leader, or -1. */
  public abstract int leader() throws Exception;

  /**
   * Returns whether the servers are JVMs, whose garbage can be collected before measuring memory.
   */
  public boolean jvm() {
    return false;
  }

  public int port(int id) {
    return basePort + 10 * id;
  }

  public List<String> endpoints() {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < size(); i++) {
      all.add("127.0.0.1:" + port(i));
    }
    return all;
  }

  protected final Path serverDir(int id) {
    return dir.resolve("s" + id);
  }

  protected final String option(String name, String fallback) {
    return options.getOrDefault(name, fallback);
  }

  /** Returns the start of the command for a Java server, on the harness's own class path. */
  protected final List<String> java(String... jvmOptions) {
    List<String> cmd = new ArrayList<>();
    cmd.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    cmd.add("-Xmx" + option("server-heap", "2g"));
    cmd.addAll(List.of(jvmOptions));
    cmd.add("-cp");
    cmd.add(System.getProperty("java.class.path"));
    return cmd;
  }

  protected final boolean reachable(int id) {
    try (Socket s = new Socket()) {
      s.connect(new InetSocketAddress("127.0.0.1", port(id)), 200);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
