package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.v1.ClientGroup;
import io.ratiskv.protocol.v1.ClientInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The clients that share a row, because they differ only in their ports and sessions. An
 * application that opens many clients would otherwise have many rows, each too small to be listed.
 *
 * @param shared what the members have in common; unused if there is only one
 */
record EqualClients(ClientInfo shared, List<Client> members) {
  private static final int MAX_SESSIONS = 3;

  /** The start of a client's default name. */
  private static final Pattern PROCESS_ID = Pattern.compile("^\\d+@");

  /** Returns the rows: one for each client, or for each group with its members in their order. */
  static List<EqualClients> rows(List<Client> clients, boolean grouped) {
    return grouped
        ? group(clients)
        : clients.stream()
            .map(each -> new EqualClients(ClientInfo.getDefaultInstance(), List.of(each)))
            .toList();
  }

  private static List<EqualClients> group(List<Client> clients) {
    // Only the names are kept, because a sample may have tens of thousands.
    Map<String, Integer> namesakes = new HashMap<>();
    clients.forEach(client -> namesakes.merge(client.info().getName(), 1, Integer::sum));
    Map<ClientInfo, List<Client>> groups = new LinkedHashMap<>();
    for (Client client : clients) {
      ClientInfo info = withoutPort(client.info());
      // A script may start a process for each request.
      boolean isGone = namesakes.getOrDefault(info.getName(), 0) == 1 && !client.isConnected();
      ClientInfo shared = isGone ? withoutProcessId(info) : info;
      groups.computeIfAbsent(shared, _ -> new ArrayList<>(1)).add(client);
    }
    return groups.entrySet().stream()
        .map(group -> new EqualClients(group.getKey(), group.getValue()))
        .toList();
  }

  private static ClientInfo withoutPort(ClientInfo info) {
    int port = info.getAddress().lastIndexOf(':');
    return port < 0
        ? info
        : info.toBuilder().setAddress(info.getAddress().substring(0, port)).build();
  }

  private static ClientInfo withoutProcessId(ClientInfo info) {
    return info.toBuilder().setName(PROCESS_ID.matcher(info.getName()).replaceFirst("*@")).build();
  }

  ClientInfo info() {
    return members.size() == 1 ? members.get(0).info() : shared;
  }

  ClientGroup summary() {
    List<Long> sessions =
        members.stream().map(Client::session).filter(id -> id != 0).distinct().toList();
    return ClientGroup.newBuilder()
        .setClients(members.size())
        .addAllSessions(sessions.subList(0, Math.min(sessions.size(), MAX_SESSIONS)))
        .setMoreSessions(sessions.size() > MAX_SESSIONS)
        .build();
  }
}
