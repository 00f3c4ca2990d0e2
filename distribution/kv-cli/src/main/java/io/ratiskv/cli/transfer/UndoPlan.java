package io.ratiskv.cli.transfer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * What a file of changes asks for: each key gets back what it had before its first change, if it is
 * still as its last change left it. The lines may be in any order, and may be repeated. Values stay
 * in the file, and planning needs about 80 bytes and a copy of the key for each line.
 */
final class UndoPlan {
  /** The expected version of a key that was also changed between two of its lines. */
  static final long NO_VERSION = -1;

  /** Marks a line that is not the first of its key. */
  private static final long LATER_LINE = -2;

  /**
   * One key to restore.
   *
   * @param first the key's first change
   * @param expectedVersion the version that its last change left; 0 if that deleted it
   */
  record Target(ChangeLine first, long expectedVersion) {}

  @SuppressWarnings("ArrayRecordComponent") // Links are never compared.
  private record Link(byte[] key, int position, long version, long before, long after) {}

  private final TextFile file;
  private String epoch = "";

  /** The expected versions, by the position of each key's first change in the file. */
  private long[] expected = {};

  private long keys;

  private UndoPlan(TextFile file) {
    this.file = file;
  }

  /**
   * Reads and validates the whole file.
   *
   * @throws BadFileException if a line is invalid, or the lines have different epochs
   */
  static UndoPlan of(TextFile file, Progress progress) throws IOException {
    UndoPlan plan = new UndoPlan(file);
    List<Link> links = new ArrayList<>();
    ChangeLine.read(
        file,
        line -> {
          plan.epoch = links.isEmpty() ? line.epoch() : plan.epoch;
          if (!line.epoch().equals(plan.epoch)) {
            throw new BadFileException(
                line.previous().line(),
                "the epoch is %.40s, but that of the first line is %.40s"
                    .formatted(line.epoch(), plan.epoch));
          }
          links.add(
              new Link(
                  line.key(),
                  links.size(),
                  line.version(),
                  line.previousVersion(),
                  line.resultingVersion()));
          progress.add(1);
        });
    plan.chain(links);
    return plan;
  }

  private void chain(List<Link> links) {
    links.sort(
        Comparator.comparing(Link::key, Arrays::compareUnsigned).thenComparingLong(Link::version));
    expected = new long[links.size()];
    Arrays.fill(expected, LATER_LINE);
    Link last = null;
    int first = 0;
    for (Link link : links) {
      if (last == null || !Arrays.equals(last.key(), link.key())) {
        first = link.position();
        expected[first] = link.after();
        keys++;
      } else if (link.version() != last.version()) {
        expected[first] = expected[first] == link.before() ? link.after() : NO_VERSION;
      }
      last = link;
    }
  }

  /** Returns the epoch of the lines; empty if there are none. */
  String epoch() {
    return epoch;
  }

  long keys() {
    return keys;
  }

  /**
   * Reads the file again, and passes on each key once.
   *
   * @throws BadFileException if the file has changed
   */
  void forEach(Consumer<Target> targets) throws IOException {
    int[] position = {0};
    ChangeLine.read(
        file,
        line -> {
          long version = expected[position[0]++];
          if (version != LATER_LINE) {
            targets.accept(new Target(line, version));
          }
        });
  }
}
