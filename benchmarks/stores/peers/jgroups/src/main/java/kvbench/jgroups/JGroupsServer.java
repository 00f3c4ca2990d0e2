package kvbench.jgroups;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jgroups.JChannel;
import org.jgroups.raft.Options;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.StateMachine;

/**
 * One member of a jgroups-raft cluster that replicates a map. The harness adds a small front end,
 * since the library is meant to be embedded. Arguments: protocol stack, role file, client port.
 */
public final class JGroupsServer {

  static final byte PUT = 1;
  static final byte GET = 2;
  static final byte APPEND = 3;

  private JGroupsServer() {}

  public static void main(String[] args) throws Exception {
    Path role = Path.of(args[1]);
    Files.deleteIfExists(role);
    JChannel channel = new JChannel(args[0]);
    RaftHandle raft = new RaftHandle(channel, new Store());
    raft.addRoleListener(
        r -> {
          try {
            Files.writeString(role, r.name());
          } catch (IOException e) {
            e.printStackTrace();
          }
        });
    channel.connect("bench");
    try (ServerSocket front =
        new ServerSocket(Integer.parseInt(args[2]), 50, InetAddress.getByName("127.0.0.1"))) {
      while (true) {
        Socket client = front.accept();
        new Thread(() -> serve(client, raft), "front").start();
      }
    }
  }

  private static void serve(Socket client, RaftHandle raft) {
    Options silent = Options.create(true);
    try (Wire wire = new Wire(client, "front")) {
      while (true) {
        Wire.Frame f = wire.receive();
        (f.bytes()[0] == GET
                ? raft.getAsync(f.bytes(), 0, f.bytes().length, Options.DEFAULT_OPTIONS)
                : raft.setAsync(f.bytes(), 0, f.bytes().length, silent))
            .whenComplete((r, e) -> wire.send(e == null ? f.id() : -f.id(), r));
      }
    } catch (Exception e) {
      // The client disconnected, or this member is no longer the leader. Clients then rediscover
      // it.
    }
  }

  /** A command has one byte for its kind, two for the key length, then the key and the value. */
  private static final class Store implements StateMachine {

    private final Map<String, byte[]> map = new HashMap<>();

    @Override
    public synchronized byte[] apply(byte[] data, int offset, int length, boolean respond) {
      int keyLength = (data[offset + 1] & 255) << 8 | data[offset + 2] & 255;
      String key = new String(data, offset + 3, keyLength, StandardCharsets.ISO_8859_1);
      byte[] value = Arrays.copyOfRange(data, offset + 3 + keyLength, offset + length);
      switch (data[offset]) {
        case PUT -> map.put(key, value);
        case APPEND ->
            map.merge(
                key,
                value,
                (a, b) -> {
                  byte[] both = Arrays.copyOf(a, a.length + b.length);
                  System.arraycopy(b, 0, both, a.length, b.length);
                  return both;
                });
        default -> {
          return map.get(key);
        }
      }
      return null;
    }

    @Override
    public synchronized void readContentFrom(DataInput in) throws IOException {
      map.clear();
      for (int n = in.readInt(); n > 0; n--) {
        String key = in.readUTF();
        byte[] value = new byte[in.readInt()];
        in.readFully(value);
        map.put(key, value);
      }
    }

    @Override
    public synchronized void writeContentTo(DataOutput out) throws IOException {
      out.writeInt(map.size());
      for (Map.Entry<String, byte[]> e : map.entrySet()) {
        out.writeUTF(e.getKey());
        out.writeInt(e.getValue().length);
        out.write(e.getValue());
      }
    }
  }
}
