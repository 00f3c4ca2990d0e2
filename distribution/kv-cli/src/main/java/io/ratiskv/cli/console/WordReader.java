package io.ratiskv.cli.console;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits input into commands and words as a POSIX shell does, with single quotes, double quotes and
 * backslash escapes. A newline ends a command, except inside quotes or after a backslash. Nothing
 * is expanded: {@code $}, {@code *} and {@code ;} are ordinary characters.
 *
 * <p>Two rules differ from a shell, so that common values need no quotes. A word that starts with a
 * brace or a square bracket is JSON, and keeps its quotes and backslashes. A {@code #} starts a
 * comment only at the start of a command or before whitespace, so {@code #ff0000} is a word.
 *
 * <p>On Windows a backslash is usually part of a path, so a command that would lose one is
 * rejected. Only a quote or a line break can be escaped there.
 */
public final class WordReader {
  /** The maximum command length in characters, so that an unclosed quote cannot exhaust memory. */
  private static final int LONGEST_COMMAND = 8 << 20;

  private static final int END = -1;

  private final BufferedReader in;
  private final StringBuilder word = new StringBuilder();
  private final boolean isWindows;
  private boolean isJson;
  private boolean hasLostBackslash;
  private int line = 1;
  private int commandLine = 1;

  /** The last two characters that were read. */
  private int previous;

  private int current;

  /**
   * Character offsets in the input: the read position, and the starts of the command and last word.
   */
  private long position;

  private long commandStart;
  private long wordStart;

  /** Thrown if a line probably does not say what was meant. Reading can continue after it. */
  public static final class AmbiguousLineException extends IOException {
    private static final long serialVersionUID = 1;

    AmbiguousLineException(int line, String problem) {
      super("line " + line + ": " + problem);
    }
  }

  public WordReader(Reader in) {
    this(in, Windows.IS_CURRENT);
  }

  WordReader(Reader in, boolean isWindows) {
    this.in = new BufferedReader(in);
    this.isWindows = isWindows;
  }

  /**
   * Returns the words of the next command, or null at the end.
   *
   * @throws EOFException if the input ends within a quote, or after a backslash
   * @throws AmbiguousLineException for a line such as {@code put name O'Brien}, which would
   *     otherwise swallow the following lines, and for a lost backslash on Windows
   * @throws IOException if the input can't be read, or the command is too long
   */
  public @Nullable List<String> next() throws IOException {
    List<String> words = new ArrayList<>();
    commandStart = position;
    hasLostBackslash = false;
    int lastLine = line;
    for (int c = read(); c != END && (c != '\n' || words.isEmpty()); c = read()) {
      // Some editors start a file with a byte order mark.
      boolean isBlank = Character.isWhitespace(c) || (c == '\uFEFF' && position == 1);
      if (c == '#' && (words.isEmpty() || peek() <= ' ')) {
        while (peek() != '\n' && peek() != END) {
          read();
        }
      } else if (!isBlank && !(c == '\\' && skipsLineEnd())) {
        commandLine = words.isEmpty() ? line : commandLine;
        words.add(word(c));
        lastLine = line;
      }
    }
    if (isWindows && hasLostBackslash) {
      throw new AmbiguousLineException(
          lastLine,
          "a backslash would be lost; put the word in single quotes, or write / in a path");
    }
    return words.isEmpty() ? null : words;
  }

  /** Returns the 1-based line on which the last command starts. */
  public int commandLine() {
    return commandLine;
  }

  /** Returns the offset at which the last word starts, including any opening quote. */
  public int wordStart() {
    return Math.toIntExact(wordStart);
  }

  /** Reads a word up to the next unquoted whitespace. */
  private String word(int first) throws IOException {
    wordStart = position - 1;
    isJson = first == '{' || first == '[';
    word.setLength(0);
    letter(first);
    for (int next = peek(); next != END && !Character.isWhitespace(next); next = peek()) {
      letter(read());
    }
    return word.toString();
  }

  private void letter(int c) throws IOException {
    if (c == '\'' || c == '"') {
      quote(c);
    } else if (c != '\\' || !skipsLineEnd()) {
      boolean isEscape = c == '\\' && !isJson;
      if (isEscape && peek() == END) {
        throw new EOFException("line " + line + ": unexpected end of input after a backslash");
      }
      hasLostBackslash |= isEscape && peek() != '\'' && peek() != '"';
      word.append((char) (isEscape ? read() : c));
    } else {
      // The line continues inside a word, which may be a directory with its final backslash.
      hasLostBackslash = true;
    }
  }

  private void quote(int quote) throws IOException {
    int opened = line;
    boolean isApostrophe =
        quote == '\''
            && !isJson
            && Character.isLetterOrDigit(previous)
            && Character.isLetter(peek());
    String kept = isJson ? Character.toString(quote) : "";
    word.append(kept);
    for (int c = inside(opened); c != quote; c = inside(opened)) {
      if (c == '\n' && isApostrophe) {
        throw new AmbiguousLineException(
            opened,
            "an apostrophe inside a word opens a quote that is not closed on this line;"
                + " put the word in double quotes");
      }
      if (c != '\\' || quote == '\'') {
        word.append((char) c);
      } else if (isJson || !skipsLineEnd()) {
        int next = inside(opened);
        hasLostBackslash |= !isJson && "\\$`".indexOf(next) >= 0;
        word.append(isJson || "\"\\$`".indexOf(next) < 0 ? "\\" : "").append((char) next);
      }
    }
    word.append(kept);
  }

  /** Reads the next character inside a quote that was opened on line {@code opened}. */
  private int inside(int opened) throws IOException {
    int c = read();
    if (c == END) {
      throw new EOFException("line " + opened + ": unterminated quote");
    }
    return c;
  }

  private int read() throws IOException {
    int c = in.read();
    previous = current;
    current = c;
    position++;
    if (c == '\n') {
      line++;
    }
    if (position - commandStart > LONGEST_COMMAND) {
      throw new IOException(
          "line " + line + ": the command is longer than " + LONGEST_COMMAND + " characters");
    }
    return c;
  }

  private int peek() throws IOException {
    in.mark(1);
    int c = in.read();
    in.reset();
    return c;
  }

  /** Skips a following LF or CRLF, and returns whether there was one. */
  private boolean skipsLineEnd() throws IOException {
    in.mark(2);
    int c = in.read();
    if (c == '\n' || (c == '\r' && in.read() == '\n')) {
      position++;
      line++;
      return true;
    }
    in.reset();
    return false;
  }
}
