package kvbench;

import java.util.List;
import java.util.Map;

/**
 * Creates the clients of a store that {@link CommandCluster} starts. An implementation must be a
 * public class with a no-argument constructor.
 */
public interface ClientFactory {

  /**
   * Opens a client.
   *
   * @param endpoints host:port of every server, in the order of the servers' ids
   * @param index the client's number in this run, from 0
   * @param options the harness's command line options, without the leading dashes
   */
  Target open(List<String> endpoints, int index, Map<String, String> options) throws Exception;

  /** Returns the index of the current leader, or -1 if there is none or it is unknown. */
  int leader(List<String> endpoints) throws Exception;
}
