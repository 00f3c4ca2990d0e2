package kvbench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A flat, single-line JSON object of strings and numbers, as used in the results file. */
final class Json {

  private static final Pattern FIELD =
      Pattern.compile("\"([^\"]+)\":(?:\"((?:[^\"\\\\]|\\\\.)*)\"|(-?[0-9.eE+-]+))");

  private final Map<String, Object> fields = new LinkedHashMap<>();

  Json with(String name, Object value) {
    fields.put(name, value);
    return this;
  }

  void appendTo(Path file) throws IOException {
    if (file.getParent() != null) {
      Files.createDirectories(file.getParent());
    }
    Files.writeString(
        file,
        this + "\n",
        StandardCharsets.UTF_8,
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  static Map<String, String> parse(String line) {
    Map<String, String> map = new LinkedHashMap<>();
    Matcher m = FIELD.matcher(line);
    while (m.find()) {
      map.put(m.group(1), m.group(2) != null ? m.group(2).replace("\\\"", "\"") : m.group(3));
    }
    return map;
  }

  @Override
  public String toString() {
    StringBuilder b = new StringBuilder("{");
    fields.forEach(
        (k, v) -> {
          b.append(b.length() > 1 ? "," : "").append('"').append(k).append("\":");
          if (v instanceof Double d) {
            b.append(String.format(Locale.ROOT, "%.3f", d));
          } else if (v instanceof Number) {
            b.append(v);
          } else {
            b.append('"')
                .append(
                    String.valueOf(v).replace("\\", "/").replace("\"", "\\\"").replace('\n', ' '))
                .append('"');
          }
        });
    return b.append('}').toString();
  }
}
