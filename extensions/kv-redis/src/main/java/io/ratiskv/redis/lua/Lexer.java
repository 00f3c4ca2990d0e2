package io.ratiskv.redis.lua;

import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Splits source into tokens. It has one token of lookahead. */
final class Lexer {
  static final String NAME = "<name>";
  static final String LITERAL = "<literal>";
  static final String END = "<eof>";

  /**
   * A lexical token.
   *
   * @param kind {@link #NAME}, {@link #LITERAL}, {@link #END}, or the keyword or symbol itself
   * @param value the text of a name or the value of a literal
   */
  record Token(String kind, Object value, int line) {}

  private static final Set<String> KEYWORDS =
      Set.of(
          ("and break do else elseif end false for function if in local nil not or repeat return"
                  + " then true until while")
              .split(" ", -1));

  private static final Pattern WORD = Pattern.compile("[A-Za-z_]\\w*+");
  private static final Pattern NUMERAL = Pattern.compile("\\.?\\d[\\d.]*+(?:[eE][+-]?)?\\w*+");
  private static final Pattern SYMBOL =
      Pattern.compile("\\.{1,3}|[=~<>]=|[-+*/%^#<>=(){}\\[\\];:,]");
  private static final Pattern LONG_BRACKET = Pattern.compile("\\[(=*+)\\[");
  private static final Pattern SPACE = Pattern.compile("\\s++");
  private static final Pattern COMMENT = Pattern.compile("--");
  private static final Pattern REST_OF_LINE = Pattern.compile("[^\n]*+");
  private static final Pattern DECIMAL_ESCAPE = Pattern.compile("\\d{1,3}");

  /** The maximum syntactic nesting depth, as in Redis. */
  private static final int MAX_LEVELS = 200;

  private final String source;
  private final Matcher matcher;
  private int position;
  private int line = 1;
  private Token current;
  private Token next;

  /** The line of the last token that was consumed. */
  private int lastLine = 1;

  /** The current nesting depth of blocks and expressions. */
  private int levels;

  Lexer(String source) {
    this.source = source.replaceAll("\r\n|\n\r|\r", "\n");
    this.matcher = SPACE.matcher(this.source);
    this.current = read();
    this.next = read();
  }

  Token peek() {
    return current;
  }

  boolean isAt(String kind) {
    return current.kind().equals(kind);
  }

  boolean isAt(String kind, String nextKind) {
    return isAt(kind) && next.kind().equals(nextKind);
  }

  int lastLine() {
    return lastLine;
  }

  Token take() {
    Token taken = current;
    lastLine = taken.line();
    current = next;
    next = read();
    return taken;
  }

  /** Consumes the next token if it is of this kind. */
  boolean accept(String kind) {
    boolean isThere = isAt(kind);
    if (isThere) {
      take();
    }
    return isThere;
  }

  Token expect(String kind) {
    if (!isAt(kind)) {
      throw error("'" + kind + "' expected");
    }
    return take();
  }

  String name() {
    return (String) expect(NAME).value();
  }

  /** Enters a block or an expression, enforcing the nesting limit. */
  void enter() {
    levels++;
    if (levels > MAX_LEVELS) {
      throw malformed(
          "blocks and expressions must be nested at most " + MAX_LEVELS + " levels deep");
    }
  }

  void leave() {
    levels--;
  }

  /** Returns a syntax error at the next token. */
  LuaError error(String problem) {
    Object near = isAt(NAME) ? current.value() : current.kind();
    return LuaError.of(LuaScript.position(current.line()) + problem + " near '" + near + "'");
  }

  private LuaError malformed(String problem) {
    return LuaError.of(LuaScript.position(line) + problem);
  }

  private Token read() {
    skipSpaceAndComments();
    if (position == source.length()) {
      return new Token(END, "", line);
    }
    char first = source.charAt(position);
    if (first == '"' || first == '\'') {
      return new Token(LITERAL, quoted(first), line);
    } else if (consume(LONG_BRACKET)) {
      return new Token(LITERAL, longString(), line);
    } else if (consume(WORD)) {
      return new Token(
          KEYWORDS.contains(matcher.group()) ? matcher.group() : NAME, matcher.group(), line);
    } else if (consume(NUMERAL)) {
      Double number = LuaNumbers.parse(matcher.group());
      if (number == null) {
        throw malformed("malformed number");
      }
      return new Token(LITERAL, number, line);
    } else if (consume(SYMBOL)) {
      return new Token(matcher.group(), "", line);
    }
    throw malformed("unexpected character with code " + (int) first);
  }

  private void skipSpaceAndComments() {
    for (consume(SPACE); consume(COMMENT); consume(SPACE)) {
      if (consume(LONG_BRACKET)) {
        longString();
      } else {
        consume(REST_OF_LINE);
      }
    }
  }

  private boolean consume(Pattern pattern) {
    boolean isThere = matcher.usePattern(pattern).region(position, source.length()).lookingAt();
    if (isThere) {
      advanceTo(matcher.end());
    }
    return isThere;
  }

  private void advanceTo(int end) {
    for (; position < end; position++) {
      line += source.charAt(position) == '\n' ? 1 : 0;
    }
  }

  /** Reads the long string whose opening bracket was just consumed. */
  private String longString() {
    String close = "]" + matcher.group(1) + "]";
    int end = source.indexOf(close, position);
    if (end < 0) {
      throw malformed("unfinished long string or comment");
    }
    String text = source.substring(source.charAt(position) == '\n' ? position + 1 : position, end);
    advanceTo(end + close.length());
    return text;
  }

  private String quoted(char quote) {
    StringBuilder text = new StringBuilder();
    position++;
    for (char c = nextChar(); c != quote; c = nextChar()) {
      if (c == '\n') {
        throw malformed("unfinished string");
      }
      text.append(c == '\\' ? escaped() : c);
    }
    return text.toString();
  }

  private char escaped() {
    if (consume(DECIMAL_ESCAPE)) {
      int code = Integer.parseInt(matcher.group());
      if (code > 255) {
        throw malformed("escape sequence too large");
      }
      return (char) code;
    }
    char c = nextChar();
    int letter = "abfnrtv".indexOf(c);
    return letter < 0 ? c : "\7\b\f\n\r\t\13".charAt(letter);
  }

  private char nextChar() {
    if (position == source.length()) {
      throw malformed("unfinished string");
    }
    advanceTo(position + 1);
    return source.charAt(position - 1);
  }
}
