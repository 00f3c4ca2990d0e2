package io.ratiskv.ycsb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;

/**
 * A YCSB record as one key and value. The value starts with a checksum that also covers the key.
 * The name and the content of each field follow, each after its length.
 */
@SuppressWarnings("ArrayRecordComponent") // rows are never compared
record Row(String key, byte[] value) {
  static Row encode(String key, Map<String, ByteIterator> fields) {
    List<byte[]> parts = new ArrayList<>();
    fields.forEach((name, content) -> {
      parts.add(name.getBytes(UTF_8));
      parts.add(content.toArray());
    });
    int size = parts.stream().mapToInt(part -> Integer.BYTES + part.length).sum();
    ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + size).position(Integer.BYTES);
    parts.forEach(part -> out.putInt(part.length).put(part));
    Row row = new Row(key, out.array());
    out.putInt(0, row.checksum());
    return row;
  }

  /**
   * Adds the wanted fields to a map; null stands for all fields.
   *
   * @throws IllegalStateException if the value is corrupt, or belongs to another key
   */
  void decode(@Nullable Set<String> wanted, Map<String, ByteIterator> fields) {
    ByteBuffer in = ByteBuffer.wrap(value);
    if (value.length < Integer.BYTES || in.getInt() != checksum()) {
      throw new IllegalStateException("the value of " + key + " has a wrong checksum");
    }
    while (in.hasRemaining()) {
      int nameLength = in.getInt();
      String name = new String(value, in.position(), nameLength, UTF_8);
      int length = in.position(in.position() + nameLength).getInt();
      if (wanted == null || wanted.contains(name)) {
        fields.put(name, new ByteArrayByteIterator(value, in.position(), length));
      }
      in.position(in.position() + length);
    }
  }

  private int checksum() {
    CRC32C crc = new CRC32C();
    crc.update(key.getBytes(UTF_8));
    crc.update(value, Integer.BYTES, value.length - Integer.BYTES);
    return (int) crc.getValue();
  }
}
