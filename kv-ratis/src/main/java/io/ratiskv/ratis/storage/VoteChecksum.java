package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes Ratis's {@code raft-meta} durable and verifiable. That file is renamed into place without
 * an fsync of the directory, and has no checksum.
 *
 * <p>Once a term and vote are durable, an empty file {@code vote-TERM-CRC32C} next to it records
 * them. A file name needs no disk block and no second fsync. The record may lag behind {@code
 * raft-meta} after a crash, but is never ahead of it. Thread-safe.
 */
public final class VoteChecksum {
  private static final Logger LOG = LoggerFactory.getLogger(VoteChecksum.class);
  private static final Pattern NAME = Pattern.compile("vote-(\\d{1,18})-([0-9a-f]{8})");

  private VoteChecksum() {}

  /**
   * Makes the current term and vote durable. Call it before another server can rely on them. Does
   * not write anything if they have not changed since the last call.
   *
   * @param directory the directory of {@code raft-meta}
   * @throws IOException if the vote may not be durable
   */
  public static void persist(Path directory) throws IOException {
    RaftDirectory.Vote vote = RaftDirectory.vote(directory.resolve(RaftDirectory.VOTE));
    if (vote == null) {
      DurableFiles.forceDirectory(directory);
      return;
    }
    Path record = directory.resolve("vote-" + vote.term() + "-" + checksum(vote.votedFor()));
    if (Files.exists(record)) {
      return;
    }
    DurableFiles.forceDirectory(directory);
    try {
      DurableFiles.open(record, StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
      for (Matcher older : records(directory)) {
        if (Long.parseLong(older.group(1)) < vote.term()) {
          Files.deleteIfExists(directory.resolve(older.group()));
        }
      }
    } catch (IOException e) {
      LOG.warn("Cannot record the checksum of the vote in {}: {}", directory, e.toString());
    }
  }

  /**
   * Checks a vote that was read from {@code file} against the records. A vote for the server itself
   * is always accepted: it promises nothing to another server, and releases before 0.15.0 wrote it
   * instead of a vote that a full disk had erased.
   *
   * @throws DataDirectoryException if the server has reached a later term or voted differently
   */
  static void check(Path file, RaftDirectory.Vote vote, String self) throws IOException {
    for (Matcher record : records(requireNonNull(file.getParent()))) {
      long term = Long.parseLong(record.group(1));
      boolean voteMatches =
          vote.votedFor().equals(self)
              || List.of(checksum(""), checksum(vote.votedFor())).contains(record.group(2));
      if (vote.term() < term || (vote.term() == term && !voteMatches)) {
        throw DataDirectoryException.lost(
            file,
            "the term and vote that " + record.group() + " records",
            "term " + vote.term() + " and a vote for '" + vote.votedFor() + "'");
      }
    }
  }

  private static List<Matcher> records(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> NAME.matcher(String.valueOf(file.getFileName())))
          .filter(Matcher::matches)
          .toList();
    }
  }

  private static String checksum(String votedFor) {
    CRC32C checksum = new CRC32C();
    checksum.update(votedFor.getBytes(UTF_8));
    return HexFormat.of().toHexDigits((int) checksum.getValue());
  }
}
