package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.DurableFiles;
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
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;

/**
 * A server together with one data folder. A server that gets an empty folder is another incarnation
 * of itself: it doesn't know what the former one promised. {@code identity.properties} in the
 * folder says all of this, in ASCII lines; the last is a checksum of those before.
 *
 * <p>A reader checks the checksum before anything else, also before the format's number: a flipped
 * bit in that number must not look like a newer version. So every later format has to end the same
 * way.
 *
 * @param number 32 hexadecimal digits, random; each new folder has its own
 * @param status how the server became a member of its cluster
 * @param initialMembers the numbers of all first members of the cluster, by their ids; empty unless
 *     {@code status} is {@code INITIAL}
 * @param ran whether Raft has been started with this folder, and may have promised something
 * @param epoch of the cluster; 0 until the server is a member
 */
public record Incarnation(
    ServerIdentity server,
    String number,
    Status status,
    Map<String, String> initialMembers,
    boolean ran,
    long epoch) {
  /** How a server became a member of its cluster. */
  public enum Status {
    /** It isn't a member yet. */
    NEW,
    /** It is one of the cluster's first members. */
    INITIAL,
    /** It joined a running cluster. */
    JOINED
  }

  static final String FILE_NAME = "identity.properties";
  static final String TEMPORARY_FILE_NAME = FILE_NAME + ".tmp";

  private static final String FORMAT = "format=1\n";
  private static final Pattern LINES =
      Pattern.compile(
          FORMAT
              + "cluster=(.+)\nserver=(.+)\nincarnation=(.+)\nstatus=(new|initial|joined)\n"
              + "ran=(true|false)\nepoch=(\\d+)\n((?:member\\..+=.+\n)*)");
  private static final String CHECKSUM = "crc32c=";

  /** More than a file for hundreds of first members has. */
  private static final int MAX_FILE_BYTES = 1 << 20;

  /** What {@link #laterId} appends. */
  private static final Pattern LATER = Pattern.compile("-[0-9a-f]{8}");

  public Incarnation {
    initialMembers = Collections.unmodifiableMap(new TreeMap<>(initialMembers));
  }

  /** Of a server that isn't a member of its cluster yet. */
  static Incarnation create(ServerIdentity server) {
    return new Incarnation(server, newNumber(), Status.NEW, Map.of(), false, 0);
  }

  /**
   * A new id for a server that lost its data. It is random: two processes with the same settings
   * never take the same one, and none is used again.
   *
   * @param id as in the server's settings
   */
  public static String laterId(String id) {
    return id + "-" + newNumber().substring(0, 8);
  }

  /** Whether a server with that id in its settings may have this one: the same, or a later one. */
  public static boolean isOf(String id, String configured) {
    return id.equals(configured)
        || (id.startsWith(configured)
            && LATER.matcher(id.substring(configured.length())).matches());
  }

  boolean isOf(ServerIdentity configured) {
    return server.cluster().equals(configured.cluster())
        && isOf(server.server(), configured.server());
  }

  private static String newNumber() {
    byte[] number = new byte[16];
    new SecureRandom().nextBytes(number);
    return HexFormat.of().formatHex(number);
  }

  /**
   * As one of the first members of a new cluster. Its epoch is a hash of their numbers, so they all
   * agree on it, and no other cluster has the same.
   */
  public Incarnation asInitialMember(Map<String, String> members) {
    String numbers = new TreeMap<>(members).toString();
    long hash = UUID.nameUUIDFromBytes(numbers.getBytes(UTF_8)).getMostSignificantBits();
    // Short enough to read, long enough never to be made twice.
    long madeOf = 1 + (hash >>> 16);
    return new Incarnation(server, number, Status.INITIAL, members, false, madeOf);
  }

  /** As a member of a running cluster, which is in that epoch. */
  public Incarnation asJoined(long ofCluster) {
    return new Incarnation(server, number, Status.JOINED, Map.of(), false, ofCluster);
  }

  public Incarnation asRunning() {
    return new Incarnation(server, number, status, initialMembers, true, epoch);
  }

  public boolean isMember() {
    return status != Status.NEW;
  }

  /** The Raft group of the server's cluster, in its epoch. */
  public RaftGroupId raftGroup() {
    return raftGroup(server.cluster(), epoch);
  }

  /** Each epoch has its own group, so that a server from an earlier one can't take part. */
  public static RaftGroupId raftGroup(String cluster, long epoch) {
    String name = "ratis-kv " + cluster;
    // The name of a cluster has no blank, so no two names are equal.
    String inEpoch = epoch == 0 ? name : name + " " + Long.toUnsignedString(epoch);
    return RaftGroupId.valueOf(UUID.nameUUIDFromBytes(inEpoch.getBytes(UTF_8)));
  }

  /**
   * Reads the file in a data folder; null if there is none.
   *
   * @throws DataDirectoryException if the file is damaged or has a newer format
   */
  static @Nullable Incarnation read(Path folder) throws IOException {
    Path file = folder.resolve(FILE_NAME);
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      // Bytes that aren't ASCII become a character that fails the checksum.
      text = new String(in.readNBytes(MAX_FILE_BYTES), US_ASCII);
    } catch (NoSuchFileException e) {
      return null;
    }
    String lines = text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM)));
    boolean isWhole = text.equals(withChecksum(lines));
    if (isWhole && !lines.startsWith(FORMAT)) {
      throw new DataDirectoryException(
          file,
          "format 1",
          lines.lines().findFirst().orElse("nothing"),
          "start the server with the version of Ratis KV that wrote it, or a newer one");
    }
    Matcher found = LINES.matcher(lines);
    if (!isWhole || !found.matches()) {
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
        Long.parseUnsignedLong(found.group(6)));
  }

  /** Writes the file durably: after a crash it has all of this, or what it had before. */
  void write(Path folder) throws IOException {
    StringBuilder lines = new StringBuilder(FORMAT);
    lines.append("cluster=").append(server.cluster()).append('\n');
    lines.append("server=").append(server.server()).append('\n');
    lines.append("incarnation=").append(number).append('\n');
    lines.append("status=").append(status.name().toLowerCase(Locale.ROOT)).append('\n');
    lines.append("ran=").append(ran).append('\n');
    lines.append("epoch=").append(Long.toUnsignedString(epoch)).append('\n');
    initialMembers.forEach(
        (id, each) -> lines.append("member.").append(id).append('=').append(each).append('\n'));
    DurableFiles.replace(
        folder.resolve(FILE_NAME),
        folder.resolve(TEMPORARY_FILE_NAME),
        withChecksum(lines.toString()).getBytes(US_ASCII));
  }

  private static String withChecksum(String lines) {
    CRC32C checksum = new CRC32C();
    checksum.update(US_ASCII.encode(lines));
    return lines + CHECKSUM + String.format("%08x\n", checksum.getValue());
  }
}
