package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;

/**
 * A server's identity, tied to one data directory. A server that starts with an empty directory is
 * a new incarnation: it does not know the votes and acknowledgements of the former one. The record
 * is stored in {@code identity.properties} as ASCII lines, the last of which is a checksum of the
 * others.
 *
 * <p>A reader verifies the checksum first, even before the format number: a flipped bit in that
 * number must not look like a newer version. Every later format must therefore end the same way.
 *
 * @param number 32 random hexadecimal digits, generated for each new directory
 * @param status how the server became a member of its cluster
 * @param initialMembers the incarnation numbers of the cluster's initial members, by id; empty
 *     unless {@code status} is {@code INITIAL}
 * @param ran whether Raft has run with this directory, and so may have voted or acknowledged
 *     entries
 * @param epoch the cluster's epoch; 0 until the server is a member
 * @param hasDatabase whether the directory may hold a disk engine's database. It then has format 2,
 *     which releases without that engine reject
 */
public record Incarnation(
    ServerIdentity server,
    String number,
    Status status,
    Map<String, String> initialMembers,
    boolean ran,
    long epoch,
    boolean hasDatabase) {
  /** How a server became a member of its cluster. */
  public enum Status {
    /** The server is not a member yet. */
    NEW,
    /** The server is one of the cluster's initial members. */
    INITIAL,
    /** The server joined a running cluster. */
    JOINED
  }

  static final String FILE_NAME = "identity.properties";
  static final String TEMPORARY_FILE_NAME = FILE_NAME + ".tmp";

  private static final String FORMAT = "format=1\n";
  private static final String DATABASE_FORMAT = "format=2\n";
  private static final Pattern LINES =
      Pattern.compile(
          ("(?:" + FORMAT + "|" + DATABASE_FORMAT + ")")
              + "cluster=(.+)\nserver=(.+)\nincarnation=(.+)\nstatus=(new|initial|joined)\n"
              + "ran=(true|false)\nepoch=(\\d+)\n((?:member\\..+=.+\n)*)");
  private static final String CHECKSUM = "crc32c=";

  /** The most bytes that are read, which is enough for hundreds of initial members. */
  private static final int MAX_FILE_BYTES = 1 << 20;

  public Incarnation {
    initialMembers = Collections.unmodifiableMap(new TreeMap<>(initialMembers));
  }

  /** Creates the incarnation of a directory without a database. */
  public Incarnation(
      ServerIdentity server,
      String number,
      Status status,
      Map<String, String> initialMembers,
      boolean ran,
      long epoch) {
    this(server, number, status, initialMembers, ran, epoch, false);
  }

  /** Creates the incarnation of a server that is not a member yet. */
  static Incarnation create(ServerIdentity server) {
    return new Incarnation(server, newNumber(), Status.NEW, Map.of(), false, 0);
  }

  boolean isOf(ServerIdentity configured) {
    return server.cluster().equals(configured.cluster())
        && MemberNames.isOf(server.server(), configured.server());
  }

  private static String newNumber() {
    byte[] number = new byte[16];
    new SecureRandom().nextBytes(number);
    return HexFormat.of().formatHex(number);
  }

  /**
   * Returns this incarnation as an initial member of a new cluster. The epoch is a hash of all
   * members' incarnation numbers, so they agree on it and no other cluster has it.
   */
  public Incarnation asInitialMember(Map<String, String> members) {
    String numbers = new TreeMap<>(members).toString();
    long hash = UUID.nameUUIDFromBytes(numbers.getBytes(UTF_8)).getMostSignificantBits();
    // 48 bits: short enough to read, long enough to avoid collisions.
    long newEpoch = 1 + (hash >>> 16);
    return new Incarnation(server, number, Status.INITIAL, members, false, newEpoch);
  }

  /** Returns this incarnation as a member that joined a running cluster with the given epoch. */
  public Incarnation asJoined(long clusterEpoch) {
    return new Incarnation(server, number, Status.JOINED, Map.of(), false, clusterEpoch);
  }

  public Incarnation asRunning() {
    return new Incarnation(server, number, status, initialMembers, true, epoch, hasDatabase);
  }

  Incarnation withDatabase(boolean value) {
    return new Incarnation(server, number, status, initialMembers, ran, epoch, value);
  }

  public boolean isMember() {
    return status != Status.NEW;
  }

  /** Returns the Raft group of the server's cluster and epoch. */
  public RaftGroupId raftGroup() {
    return raftGroup(server.cluster(), epoch);
  }

  /**
   * Returns a cluster's Raft group. Each epoch has its own, which excludes servers of earlier
   * epochs.
   */
  public static RaftGroupId raftGroup(String cluster, long epoch) {
    String name = "ratis-kv " + cluster;
    // A cluster name contains no space, so the combined name is unambiguous.
    String inEpoch = epoch == 0 ? name : name + " " + Long.toUnsignedString(epoch);
    return RaftGroupId.valueOf(UUID.nameUUIDFromBytes(inEpoch.getBytes(UTF_8)));
  }

  /**
   * Reads the identity file of a data directory; returns null if there is none.
   *
   * @throws DataDirectoryException if the file is corrupt or has a newer format
   */
  static @Nullable Incarnation read(Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      // Non-ASCII bytes decode to a replacement character, which fails the checksum.
      text = new String(in.readNBytes(MAX_FILE_BYTES), US_ASCII);
    } catch (NoSuchFileException e) {
      return null;
    }
    String lines = text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM)));
    boolean isIntact = text.equals(withChecksum(lines));
    if (isIntact && !lines.startsWith(FORMAT) && !lines.startsWith(DATABASE_FORMAT)) {
      throw new DataDirectoryException(
          file,
          "format 1 or 2",
          lines.lines().findFirst().orElse("nothing"),
          "start the server with the version of Ratis KV that wrote it, or a newer one");
    }
    Matcher found = LINES.matcher(lines);
    if (!isIntact || !found.matches()) {
      throw DataDirectoryException.lost(
          file, "the lines of format 1 and their checksum", text.length() + " other bytes");
    }
    return new Incarnation(
        new ServerIdentity(found.group(1), found.group(2)),
        found.group(3),
        Status.valueOf(found.group(4).toUpperCase(Locale.ROOT)),
        found
            .group(7)
            .lines()
            .map(line -> line.substring("member.".length()).split("=", 2))
            .collect(Collectors.toMap(member -> member[0], member -> member[1])),
        Boolean.parseBoolean(found.group(5)),
        Long.parseUnsignedLong(found.group(6)),
        lines.startsWith(DATABASE_FORMAT));
  }

  /** Returns the epoch of a data directory, which may be in use; 0 if none can be read. */
  public static long epochOf(Path directory) {
    return of(directory).map(Incarnation::epoch).orElse(0L);
  }

  /**
   * Returns the incarnation of a data directory, which may be in use; empty if it is unreadable.
   */
  public static Optional<Incarnation> of(Path directory) {
    try {
      return Optional.ofNullable(read(directory));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns whether this incarnation has begun to join a cluster, and its data directory does not
   * list it as a member yet. False if the members cannot be read.
   */
  public boolean isJoining(Path directory) {
    try {
      return status == Status.JOINED
          && !RaftDirectory.addresses(RaftDirectory.in(directory, this).members())
              .containsKey(server.server());
    } catch (IOException e) {
      return false;
    }
  }

  /** Writes the identity file durably and atomically. */
  void write(Path directory) throws IOException {
    StringBuilder lines = new StringBuilder(hasDatabase ? DATABASE_FORMAT : FORMAT);
    lines.append("cluster=").append(server.cluster()).append('\n');
    lines.append("server=").append(server.server()).append('\n');
    lines.append("incarnation=").append(number).append('\n');
    lines.append("status=").append(status.name().toLowerCase(Locale.ROOT)).append('\n');
    lines.append("ran=").append(ran).append('\n');
    lines.append("epoch=").append(Long.toUnsignedString(epoch)).append('\n');
    initialMembers.forEach(
        (id, each) -> lines.append("member.").append(id).append('=').append(each).append('\n'));
    DurableFiles.replace(
        directory.resolve(FILE_NAME),
        directory.resolve(TEMPORARY_FILE_NAME),
        withChecksum(lines.toString()).getBytes(US_ASCII));
  }

  static String withChecksum(String lines) {
    CRC32C checksum = new CRC32C();
    checksum.update(US_ASCII.encode(lines));
    return lines + CHECKSUM + String.format("%08x\n", checksum.getValue());
  }
}
