package io.ratiskv.cli.connection;

import io.ratiskv.client.KvClient;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * The servers that a command connects to.
 *
 * @param list each {@code host:port}, without duplicates
 */
public record Endpoints(List<String> list) {
  public static final String VARIABLE = "KV_ENDPOINTS";

  /** The client addresses of {@code kv dev}. */
  public static final String DEFAULT = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003";

  /**
   * Returns the command-line form. Picocli calls this at every start, and the first call of a
   * record's generated {@code toString} is slow.
   */
  @Override
  public String toString() {
    return String.join(",", list);
  }

  /** Parses {@code host:port,host:port}. An error names the invalid endpoint. */
  static final class Converter implements ITypeConverter<Endpoints> {
    @Override
    public Endpoints convert(String text) {
      List<String> list = Arrays.stream(text.split(",", -1)).map(String::strip).distinct().toList();
      try {
        KvClient.builder().endpoints(list);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
      return new Endpoints(list);
    }
  }
}
