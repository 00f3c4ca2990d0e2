package io.ratiskv.cli.console;

import io.ratiskv.protocol.TypedText;
import java.io.File;
import java.nio.file.Path;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Reads the name of a file or folder. Refuses what only a shell understands: it would become part
 * of the name.
 */
public final class PathConverter implements ITypeConverter<Path> {
  private static final Pattern FOR_SHELLS = Pattern.compile("[~$\"'].*|.*[\"']", Pattern.DOTALL);

  @Override
  public Path convert(String typed) {
    String text = typed;
    if (!new File(typed).exists()) {
      try {
        text = TypedText.check(TypedText.strip(typed));
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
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
