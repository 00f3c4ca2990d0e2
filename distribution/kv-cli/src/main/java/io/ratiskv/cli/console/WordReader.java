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
 */
public final class WordReader {
  /** The maximum command length in characters, so that an unclosed quote cannot exhaust memory. */
  private static final int LONGEST_COMMAND = 8 << 20;

  private static final int END = -1;

  private final BufferedReader in;
  private final StringBuilder word = new StringBuilder();
  private boolean isJson;
  private int line = 1;

  /** The last two characters that were read. */
  private int previous;

  private int current;

  /**
   * Character offsets in the input: the read position, and the starts of the command and last word.
   */
  private long position;

  private long commandStart;
  private long wordStart;

  /**
   * Thrown if a line has an apostrophe inside a word and no closing quote. Reading can continue on
   * the next line.
   */
  public static final class StrayApostropheException extends IOException {
    private static final long serialVersionUID = 1;

    StrayApostropheException(int line) {
      super(
          "line "
              + line
              + ": an apostrophe inside a word opens a quote that is not closed on this line;"
              + " put the word in double quotes");
    }
  }

  public WordReader(Reader in) {
    this.in = new BufferedReader(in);
  }

  /**
   * Returns the words of the next command, or null at the end.
   *
   * @throws EOFException if the input ends within a quote, or after a backslash
   * @throws StrayApostropheException for a line such as {@code put name O'Brien}, which would
   *     otherwise swallow the following lines
   * @throws IOException if the input can't be read, or the command is too long
   */
  public @Nullable List<String> next() throws IOException {
    List<String> words = new ArrayList<>();
    commandStart = position;
    for (int c = read(); c != END && (c != '\n' || words.isEmpty()); c = read()) {
      // Some editors start a file with a byte order mark.
      boolean isBlank = Character.isWhitespace(c) || (c == '\uFEFF' && position == 1);
      if (c == '#' && (words.isEmpty() || peek() <= ' ')) {
        while (peek() != '\n' && peek() != END) {
          read();
        }
      } else if (!isBlank && !(c == '\\' && skipsLineEnd())) {
        words.add(word(c));
      }
    }
    return words.isEmpty() ? null : words;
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
      word.append((char) (isEscape ? read() : c));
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
        throw new StrayApostropheException(opened);
      }
      if (c != '\\' || quote == '\'') {
        word.append((char) c);
      } else if (isJson || !skipsLineEnd()) {
        int next = inside(opened);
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
