package kvbench;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/**
 * A store whose servers are started by a shell command and whose client comes from an extra
 * classpath.
 */
public final class CommandCluster extends Cluster {

  private ClientFactory factory;

  @Override
  public int size() {
    return Integer.parseInt(option("servers", "3"));
  }

  @Override
  public String settings() {
    return option("settings", "as given by --server-command");
  }

  @Override
  public boolean jvm() {
    return option("server-command", "").contains("java");
  }

  /**
   * Substitutes {id} {dir} {port} {peer} {endpoints} {peers} in the server command. The shell execs
   * it, so the pid is the server's.
   */
  @Override
  public List<String> command(int id) throws IOException {
    StringBuilder peers = new StringBuilder();
    for (int i = 0; i < size(); i++) {
      peers.append(i == 0 ? "" : ",").append("127.0.0.1:").append(port(i) + 1);
    }
    Files.createDirectories(serverDir(id));
    String command =
        options
            .get("server-command")
            .replace("{id}", Integer.toString(id))
            .replace("{dir}", serverDir(id).toString())
            .replace("{port}", Integer.toString(port(id)))
            .replace("{peer}", Integer.toString(port(id) + 1))
            .replace("{endpoints}", String.join(",", endpoints()))
            .replace("{peers}", peers);
    return List.of("bash", "-c", "exec " + command);
  }

  @Override
  public Target open(int index, boolean pinned) throws Exception {
    return factory().open(endpoints(), index, options);
  }

  @Override
  public int leader() throws Exception {
    return factory().leader(endpoints());
  }

  private synchronized ClientFactory factory() throws ReflectiveOperationException {
    if (factory == null) {
      factory =
          Class.forName(options.get("client-class"))
              .asSubclass(ClientFactory.class)
              .getDeclaredConstructor()
              .newInstance();
    }
    return factory;
  }
}
