package kvbench.jgroups;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Sends and receives frames of length, request id and payload. Queued frames are batched into one
 * write.
 */
final class Wire implements Closeable {

  private final Socket socket;
  private final DataInputStream in;
  private final Queue<byte[]> ready = new ArrayDeque<>();
  private boolean closed;

  Wire(Socket socket, String name) throws IOException {
    this.socket = socket;
    socket.setTcpNoDelay(true);
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 16));
    Thread t = new Thread(this::drain, name + "-writer");
    t.setDaemon(true);
    t.start();
  }

  void send(int id, byte[] bytes) {
    byte[] frame =
        ByteBuffer.allocate(8 + (bytes == null ? 0 : bytes.length))
            .putInt(bytes == null ? -1 : bytes.length)
            .putInt(id)
            .put(bytes == null ? new byte[0] : bytes)
            .array();
    synchronized (ready) {
      ready.add(frame);
      ready.notify();
    }
  }

  private void drain() {
    ByteBuffer buffer = ByteBuffer.allocate(1 << 20);
    try {
      while (true) {
        synchronized (ready) {
          while (ready.isEmpty()) {
            if (closed) {
              return;
            }
            ready.wait();
          }
          while (!ready.isEmpty() && ready.peek().length <= buffer.remaining()) {
            buffer.put(ready.remove());
          }
        }
        socket.getOutputStream().write(buffer.array(), 0, buffer.position());
        buffer.clear();
      }
    } catch (IOException | InterruptedException e) {
      close();
    }
  }

  record Frame(int id, byte[] bytes) {}

  Frame receive() throws IOException {
    int length = in.readInt();
    int id = in.readInt();
    if (length < 0) {
      return new Frame(id, null);
    }
    byte[] bytes = new byte[length];
    in.readFully(bytes);
    return new Frame(id, bytes);
  }

  @Override
  public void close() {
    synchronized (ready) {
      closed = true;
      ready.notify();
    }
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is closed either way.
    }
  }
}
