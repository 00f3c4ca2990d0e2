package io.ratiskv.it.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A successful system call, parsed from the output of {@link #strace}. */
record SystemCall(String name, List<String> arguments, long result) {
  private static final Pattern LINE = Pattern.compile("\\d+ +(\\w+)\\((.*)\\) += (\\d+).*");

  private static final String UNFINISHED = " <unfinished ...>";
  private static final HexFormat HEX = HexFormat.of().withPrefix("\\x");

  private static final String TRACED =
      "/^(open(at)?|write|pwrite64|lseek|ftruncate|f(data)?sync|rmdir"
          + "|(rename|link|unlink|mkdir)(at2?)?)$";

  /** Returns the start of a command that records how a program changes files. */
  static List<String> strace(Path output) {
    return List.of(
        "strace",
        "--follow-forks",
        "--seccomp-bpf",
        "--decode-fds=path",
        "--strings-in-hex=all",
        "--string-limit=4000000",
        "--trace=" + TRACED,
        "--output=" + output);
  }

  /** Reads the successful calls that concern a directory, in the order of their completion. */
  static List<SystemCall> read(Path trace, Path directory) throws IOException {
    String name = HEX.formatHex(directory.toString().getBytes(UTF_8));
    List<SystemCall> calls = new ArrayList<>();
    Map<String, String> unfinished = new HashMap<>();
    try (BufferedReader lines = Files.newBufferedReader(trace, UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        // A call takes two lines if another thread makes one meanwhile.
        String thread = line.substring(0, line.indexOf(' '));
        String start = unfinished.remove(thread);
        String whole = start == null ? line : start + line.substring(line.indexOf('>') + 1);
        if (whole.endsWith(UNFINISHED)) {
          unfinished.put(thread, whole.substring(0, whole.length() - UNFINISHED.length()));
          continue;
        }
        Matcher call = LINE.matcher(whole);
        if (whole.contains(name) && call.matches()) {
          List<String> arguments = List.of(call.group(2).split(", ", -1));
          calls.add(new SystemCall(call.group(1), arguments, Long.parseLong(call.group(3))));
        }
      }
    }
    return calls;
  }

  /** Returns the paths that a call names; not for calls that take a file descriptor. */
  List<Path> paths() {
    return arguments.stream()
        .filter(argument -> argument.startsWith("\""))
        .map(argument -> Path.of(new String(between(argument, '"', '"'), UTF_8)))
        .toList();
  }

  /** Returns whether the first argument is a file descriptor of something in this directory. */
  boolean hasDescriptorIn(Path directory) {
    String first = arguments.get(0);
    return first.matches("\\d+<\\\\x.*")
        && Path.of(new String(between(first, '<', '>'), UTF_8)).startsWith(directory);
  }

  long descriptor() {
    return Long.parseLong(arguments.get(0).substring(0, arguments.get(0).indexOf('<')));
  }

  /** Returns the buffer of a write. */
  byte[] data() {
    return between(arguments.get(1), '"', '"');
  }

  int number(int argument) {
    return Integer.parseInt(arguments.get(argument));
  }

  boolean hasFlag(String flag) {
    return arguments.stream().anyMatch(argument -> argument.contains(flag));
  }

  private static byte[] between(String argument, char open, char close) {
    String hex = argument.substring(argument.indexOf(open) + 1, argument.lastIndexOf(close));
    return HEX.parseHex(hex);
  }
}
