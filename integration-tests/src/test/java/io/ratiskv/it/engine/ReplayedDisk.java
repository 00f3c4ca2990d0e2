package io.ratiskv.it.engine;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Replays system calls on a model of one directory, to show what a crash could leave of it.
 *
 * <p>The model is a journaling file system: a file's content is durable only after its own fsync,
 * and any fsync makes all earlier changes of names durable. So it does not notice a missing fsync
 * of a directory if another fsync follows.
 */
final class ReplayedDisk {
  enum Crash {
    /** The process is killed, and the operating system keeps everything. */
    KILL,
    /** The power fails, and nothing that was not synced survives. */
    POWER_LOSS,
    /** The power fails after the names were written, but not the unsynced content. */
    POWER_LOSS_WITH_NAMES,
    /** As before, but the first half of what was appended to each file survives. */
    POWER_LOSS_WITH_TORN_WRITES
  }

  /** The contents of a directory by relative path, with an empty value for each subdirectory. */
  record Image(SortedMap<Path, Optional<ByteBuffer>> files) {
    static Image read(Path directory) throws IOException {
      SortedMap<Path, Optional<ByteBuffer>> files = new TreeMap<>();
      try (Stream<Path> all = Files.walk(directory)) {
        for (Path path : all.toList()) {
          if (!isIgnored(path)) {
            files.put(
                directory.relativize(path),
                Files.isDirectory(path)
                    ? Optional.empty()
                    : Optional.of(ByteBuffer.wrap(Files.readAllBytes(path))));
          }
        }
      }
      return new Image(files);
    }

    void write(Path directory) throws IOException {
      for (var file : files.entrySet()) {
        Path path = directory.resolve(file.getKey());
        if (file.getValue().isPresent()) {
          Files.write(path, file.getValue().get().array());
        } else {
          DurableFiles.createDirectory(path);
        }
      }
    }

    /** RocksDB's diagnostic log changes often, and is never read. */
    private static boolean isIgnored(Path path) {
      return path.getFileName().toString().startsWith("LOG");
    }

    /** Ignores the contents, which would take long to hash. */
    @Override
    public int hashCode() {
      return toString().hashCode();
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Image image && files.equals(image.files);
    }

    @Override
    public String toString() {
      StringBuilder text = new StringBuilder();
      files.forEach((path, content) ->
          text.append("\n  " + path + content.map(bytes -> " " + bytes.limit()).orElse("/")));
      return text.toString();
    }
  }

  /** A file or directory. Its arrays are never changed, so images share them. */
  private static final class Node {
    final boolean isDirectory;
    byte[] content = {};
    byte[] synced = {};

    Node(boolean isDirectory) {
      this.isDirectory = isDirectory;
    }

    byte[] after(Crash crash) {
      if (crash == Crash.POWER_LOSS_WITH_TORN_WRITES
          && Arrays.mismatch(synced, content) == synced.length) {
        return Arrays.copyOf(content, (synced.length + content.length) / 2);
      }
      return crash == Crash.KILL ? content : synced;
    }
  }

  private static final class OpenFile {
    final Node node;
    final boolean appends;
    int position;

    OpenFile(Node node, boolean appends) {
      this.node = node;
      this.appends = appends;
    }
  }

  private final Path root;
  private final Map<Path, Node> names = new HashMap<>();
  private final Map<Long, OpenFile> descriptors = new HashMap<>();
  private Map<Path, Node> syncedNames = Map.of();

  /** Starts before the directory is created. */
  ReplayedDisk(Path root) {
    this.root = root;
  }

  /** Applies a call, and returns whether it concerned the directory. */
  boolean apply(SystemCall call) {
    if (call.name().matches("(open|mkdir|rmdir|rename|link|unlink).*")) {
      List<Path> paths = call.paths();
      if (!paths.get(0).startsWith(root)) {
        return false;
      }
      applyToNames(call, paths.get(0), paths.getLast());
      return true;
    }
    // A directory is listed through a duplicate of its descriptor.
    if (!call.hasDescriptorIn(root)
        || (call.name().equals("lseek") && !descriptors.containsKey(call.descriptor()))) {
      return false;
    }
    applyToFile(call, requireNonNull(descriptors.get(call.descriptor()), call::toString));
    return true;
  }

  private void applyToNames(SystemCall call, Path path, Path target) {
    switch (call.name().replaceFirst("at2?$", "")) {
      case "open" -> {
        Node node = names.computeIfAbsent(path, _ -> new Node(false));
        if (call.hasFlag("O_TRUNC")) {
          node.content = new byte[0];
        }
        descriptors.put(call.result(), new OpenFile(node, call.hasFlag("O_APPEND")));
      }
      case "mkdir" -> names.put(path, new Node(true));
      case "link" -> names.put(target, names.get(path));
      case "rename" -> {
        for (Path moved : names.keySet().stream().filter(name -> name.startsWith(path)).toList()) {
          names.put(target.resolve(path.relativize(moved)), names.remove(moved));
        }
      }
      default -> names.remove(path);
    }
  }

  private void applyToFile(SystemCall call, OpenFile file) {
    Node node = file.node;
    switch (call.name()) {
      case "write" ->
          file.position = write(node, file.appends ? node.content.length : file.position, call);
      case "pwrite64" -> write(node, call.number(3), call);
      case "lseek" -> file.position = (int) call.result();
      case "ftruncate" -> node.content = Arrays.copyOf(node.content, call.number(1));
      default -> {
        node.synced = node.content;
        syncedNames = Map.copyOf(names);
      }
    }
  }

  /** Returns the position after the written bytes. */
  private static int write(Node node, int position, SystemCall call) {
    int length = (int) call.result();
    node.content = Arrays.copyOf(node.content, Math.max(node.content.length, position + length));
    System.arraycopy(call.data(), 0, node.content, position, length);
    return position + length;
  }

  /** Returns what a crash would leave now. */
  Image after(Crash crash) {
    SortedMap<Path, Optional<ByteBuffer>> files = new TreeMap<>();
    (crash == Crash.POWER_LOSS ? syncedNames : names)
        .forEach((path, node) -> {
          if (!Image.isIgnored(path)) {
            files.put(
                root.relativize(path),
                node.isDirectory
                    ? Optional.empty()
                    : Optional.of(ByteBuffer.wrap(node.after(crash))));
          }
        });
    return new Image(files);
  }
}
