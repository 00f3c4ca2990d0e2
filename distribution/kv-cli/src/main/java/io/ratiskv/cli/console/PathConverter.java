package io.ratiskv.cli.console;

import io.ratiskv.protocol.TypedText;
import java.io.File;
import java.nio.file.Path;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a path. Rejects unexpanded shell syntax ({@code ~}, {@code $} and quotes), which would
 * otherwise become part of the file name.
 */
public final class PathConverter implements ITypeConverter<Path> {
  private static final Pattern FOR_SHELLS = Pattern.compile("[~$\"'].*|.*[\"']", Pattern.DOTALL);

  @Override
  public Path convert(String typed) {
    String text = typed;
    try {
      if (!new File(typed).exists()) {
        text = TypedText.check(TypedText.strip(typed));
      }
      if (Windows.IS_CURRENT) {
        Windows.checkPath(text);
      }
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(e.getMessage());
    }
    if (FOR_SHELLS.matcher(text).matches()) {
      throw new TypeConversionException(
          "~, $ and quotes are not expanded in ["
              + text
              + "]: specify the full path, or prefix it with ./ if the name is literal");
    }
    return Path.of(text);
  }
}
