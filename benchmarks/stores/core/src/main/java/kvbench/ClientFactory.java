package kvbench;

import java.util.List;
import java.util.Map;

/**
 * What a store started by {@link CommandCluster} brings: a public class with a no-argument
 * constructor.
 */
public interface ClientFactory {

  /**
   * Opens a client.
   *
   * @param endpoints host:port of every server, in the order of the servers' ids
   * @param index which client of this run it is, from 0
   * @param options the harness's command line options, without the leading dashes
   */
  Target open(List<String> endpoints, int index, Map<String, String> options) throws Exception;

  /** The index of the server that leads now, or -1 when none does or it can't be told. */
  int leader(List<String> endpoints) throws Exception;
}
