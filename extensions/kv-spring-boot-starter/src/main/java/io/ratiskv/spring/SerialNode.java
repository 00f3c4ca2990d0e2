package io.ratiskv.spring;

import static java.io.ObjectStreamConstants.SC_EXTERNALIZABLE;
import static java.io.ObjectStreamConstants.SC_WRITE_METHOD;
import static java.io.ObjectStreamConstants.STREAM_MAGIC;
import static java.io.ObjectStreamConstants.STREAM_VERSION;
import static java.io.ObjectStreamConstants.TC_ARRAY;
import static java.io.ObjectStreamConstants.TC_BASE;
import static java.io.ObjectStreamConstants.TC_BLOCKDATA;
import static java.io.ObjectStreamConstants.TC_BLOCKDATALONG;
import static java.io.ObjectStreamConstants.TC_CLASS;
import static java.io.ObjectStreamConstants.TC_CLASSDESC;
import static java.io.ObjectStreamConstants.TC_ENDBLOCKDATA;
import static java.io.ObjectStreamConstants.TC_ENUM;
import static java.io.ObjectStreamConstants.TC_LONGSTRING;
import static java.io.ObjectStreamConstants.TC_MAX;
import static java.io.ObjectStreamConstants.TC_NULL;
import static java.io.ObjectStreamConstants.TC_OBJECT;
import static java.io.ObjectStreamConstants.TC_REFERENCE;
import static java.io.ObjectStreamConstants.TC_STRING;
import static java.io.ObjectStreamConstants.baseWireHandle;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.StreamCorruptedException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An object, string or class descriptor in a stream of Java serialization. A stream refers to
 * earlier objects by their position, so bytes cannot simply be copied to another stream. A node
 * can: it keeps every byte, except that its references are renumbered. No class is loaded. Not
 * thread-safe.
 */
final class SerialNode {
  /** The nodes that this one refers to, in stream order. An object's descriptor comes first. */
  final List<SerialNode> children = new ArrayList<>();

  private final byte[] stream;
  private final int tag;

  /**
   * The start and end in the stream of the bytes before each child, and of those after the last.
   */
  private int[] gaps = new int[2];

  private int gapCount;

  /** The class name of a descriptor. */
  private String className = "";

  /** The last traversal that has reached this node. A mark costs far less than a set of nodes. */
  private @Nullable Object visitor;

  /** What {@link #visitor} has noted about this node. */
  private int note;

  // The layout that a descriptor defines for its class.
  private int flags;
  private int primitiveBytes;
  private int objectFields;
  private @Nullable SerialNode superclass;

  private SerialNode(byte[] stream, int tag) {
    this.stream = stream;
    this.tag = tag;
  }

  /**
   * Returns the only object of a stream.
   *
   * @throws IOException if the stream contains a proxy, or a class with primitive fields whose
   *     {@code writeObject} does not start with them, against the specification
   */
  static SerialNode parse(byte[] stream) throws IOException {
    Parser parser = new Parser(stream, null);
    SerialNode root = parser.root();
    // A stream does not mark omitted fields. If a reference were mistaken for them, it would not be
    // renumbered, and would then point to another object.
    for (String type : parser.doubtful) {
      if (isValidWithoutFields(stream, type)) {
        throw new StreamCorruptedException("the writeObject of " + type + " may omit its fields");
      }
    }
    return root;
  }

  private static boolean isValidWithoutFields(byte[] stream, String type) {
    try {
      var _ = new Parser(stream, type).root();
      return true;
    } catch (IOException | IndexOutOfBoundsException e) {
      return false;
    }
  }

  /** Returns the content of a string of up to 64 KiB; an empty text for any other node. */
  String text() throws IOException {
    return tag == TC_STRING ? textAt(stream, gaps[0] + 1) : "";
  }

  private static String textAt(byte[] stream, int start) throws IOException {
    return new DataInputStream(new ByteArrayInputStream(stream, start, stream.length)).readUTF();
  }

  boolean isInstanceOf(Class<?> type) {
    return tag == TC_OBJECT && children.get(0).className.equals(type.getName());
  }

  boolean endsWithNull() {
    return !children.isEmpty() && children.getLast().tag == TC_NULL;
  }

  /** Partitions the keys into groups whose nodes are connected by shared objects or arrays. */
  static Collection<List<Integer>> groups(Map<Integer, List<SerialNode>> nodes) {
    Map<Integer, List<Integer>> groupOf = new HashMap<>();
    nodes.forEach((key, roots) -> {
      groupOf.put(key, new ArrayList<>(List.of(key)));
      Deque<SerialNode> open = new ArrayDeque<>(roots);
      while (!open.isEmpty()) {
        SerialNode node = open.pop();
        if (node.visit(groupOf)) {
          node.note = key;
          open.addAll(node.children);
        } else if (node.isObjectOrArray()) {
          join(groupOf, key, node.note);
        }
      }
    });
    return groupOf.entrySet().stream()
        .filter(member -> member.getKey().equals(member.getValue().getFirst()))
        .map(Map.Entry::getValue)
        .toList();
  }

  @SuppressWarnings("ReferenceEquality")
  private static void join(Map<Integer, List<Integer>> groupOf, int newer, int older) {
    List<Integer> from = requireNonNull(groupOf.get(newer));
    List<Integer> to = requireNonNull(groupOf.get(older));
    if (from != to) {
      to.addAll(from);
      from.forEach(member -> groupOf.put(member, to));
    }
  }

  /** Returns how many distinct objects or arrays of each class the nodes contain together. */
  static Map<String, Long> countByClass(List<SerialNode> nodes) {
    return objectsIn(nodes)
        .collect(groupingBy(node -> node.children.getFirst().className, counting()));
  }

  /**
   * Returns whether the objects of both nodes have the same classes, fields and sizes. Their bytes
   * can still differ: deserialization changes the capacity of a {@code HashSet}, for example, and
   * which equal strings are the same object.
   */
  boolean hasSameLayout(SerialNode other) {
    return layouts().equals(other.layouts());
  }

  /** The sizes also cover the data of a {@code writeObject}, which no descriptor shows. */
  private record Layout(ByteBuffer descriptor, int bytes, int children) {}

  private Set<Layout> layouts() {
    IdentityHashMap<SerialNode, ByteBuffer> descriptors = new IdentityHashMap<>();
    return objectsIn(List.of(this))
        .map(node -> {
          ByteBuffer descriptor =
              descriptors.computeIfAbsent(
                  node.children.get(0), type -> ByteBuffer.wrap(type.toStream()));
          return new Layout(descriptor, node.ownBytes(), node.children.size());
        })
        .collect(toSet());
  }

  private boolean isObjectOrArray() {
    return tag == TC_OBJECT || tag == TC_ARRAY;
  }

  private int ownBytes() {
    int bytes = 0;
    for (int i = 0; i < gapCount; i++) {
      bytes += gaps[2 * i + 1] - gaps[2 * i];
    }
    return bytes;
  }

  /** Returns each object and array that the nodes are or refer to, once. */
  private static Stream<SerialNode> objectsIn(List<SerialNode> nodes) {
    List<SerialNode> found = new ArrayList<>();
    Deque<SerialNode> open = new ArrayDeque<>(nodes);
    while (!open.isEmpty()) {
      SerialNode node = open.pop();
      if (node.isObjectOrArray() && node.visit(found)) {
        found.add(node);
        open.addAll(node.children);
      }
    }
    return found.stream();
  }

  /** Returns whether a traversal reaches this node for the first time. */
  @SuppressWarnings("ReferenceEquality")
  private boolean visit(Object traversal) {
    boolean isFirst = visitor != traversal;
    visitor = traversal;
    return isFirst;
  }

  /** Returns a stream that contains this node and all that it refers to. */
  byte[] toStream() {
    return toStream(List.of(this));
  }

  /** Returns a stream that contains the nodes in order, and shows which objects they share. */
  static byte[] toStream(List<SerialNode> nodes) {
    Writer writer = new Writer();
    nodes.forEach(writer::write);
    return Arrays.copyOf(writer.out.array(), writer.out.position());
  }

  private SerialNode copyOfString() {
    SerialNode copy = new SerialNode(stream, tag);
    copy.gaps = gaps;
    copy.gapCount = gapCount;
    return copy;
  }

  /** Returns whether the node starts with a descriptor, and so is numbered after it. */
  private boolean hasDescriptor() {
    return tag == TC_OBJECT || tag == TC_ARRAY || tag == TC_ENUM || tag == TC_CLASS;
  }

  private static final class Writer {
    private ByteBuffer out =
        ByteBuffer.allocate(256).putShort(STREAM_MAGIC).putShort(STREAM_VERSION);
    private int nextHandle = baseWireHandle;

    @SuppressWarnings("ReferenceEquality")
    void write(SerialNode node) {
      if (node.visitor == this) {
        room(1 + Integer.BYTES).put(TC_REFERENCE).putInt(node.note);
        return;
      }
      for (int i = 0; i < node.gapCount; i++) {
        if (node.tag != TC_NULL && i == (node.hasDescriptor() ? 1 : 0)) {
          node.visitor = this;
          node.note = nextHandle++;
        }
        int length = node.gaps[2 * i + 1] - node.gaps[2 * i];
        room(length).put(node.stream, node.gaps[2 * i], length);
        if (i < node.children.size()) {
          SerialNode child = node.children.get(i);
          // Java accepts no reference as the name of an enum constant.
          boolean needsCopy = node.tag == TC_ENUM && i == 1 && child.visitor == this;
          write(needsCopy ? child.copyOfString() : child);
        }
      }
    }

    private ByteBuffer room(int bytes) {
      if (out.remaining() < bytes) {
        out = ByteBuffer.allocate(2 * out.capacity() + bytes).put(out.flip());
      }
      return out;
    }
  }

  private static final class Parser {
    private final byte[] stream;
    private final ByteBuffer in;
    private final List<SerialNode> handles = new ArrayList<>();

    /** The class whose primitive fields are assumed to be omitted; null if there is none. */
    private final @Nullable String withoutFields;

    /** The classes with a {@code writeObject} whose primitive fields start like other content. */
    private final Set<String> doubtful = new HashSet<>();

    /** The position of the first byte that belongs to no node yet. */
    private int gapStart;

    private int position;

    Parser(byte[] stream, @Nullable String withoutFields) {
      this.stream = stream;
      this.withoutFields = withoutFields;
      this.in = ByteBuffer.wrap(stream);
    }

    SerialNode root() throws IOException {
      skip(2 * Short.BYTES);
      gapStart = position;
      SerialNode root = node();
      if (position < stream.length) {
        throw new StreamCorruptedException("the stream continues after its object");
      }
      return root;
    }

    private SerialNode node() throws IOException {
      int tag = in.get(skip(1));
      if (tag == TC_REFERENCE) {
        SerialNode earlier = handles.get(in.getInt(skip(Integer.BYTES)) - baseWireHandle);
        gapStart = position;
        return earlier;
      }
      SerialNode node = new SerialNode(stream, tag);
      SerialNode type = node.hasDescriptor() ? child(node) : node;
      if (tag != TC_NULL) {
        handles.add(node);
      }
      switch (tag) {
        case TC_NULL, TC_CLASS -> {}
        case TC_STRING -> string();
        case TC_LONGSTRING -> skip(in.getLong(skip(Long.BYTES)));
        case TC_ENUM -> child(node);
        case TC_CLASSDESC -> descriptor(node);
        case TC_ARRAY -> array(node, type);
        case TC_OBJECT -> fields(node, type);
        default -> throw new StreamCorruptedException("unexpected type code " + tag);
      }
      endGap(node);
      return node;
    }

    private void string() throws IOException {
      int start = skipText();
      if (withoutFields != null) {
        // Invalid text refutes the assumption.
        var _ = textAt(stream, start);
      }
    }

    private void descriptor(SerialNode node) throws IOException {
      node.className = textAt(stream, skipText());
      skip(Long.BYTES); // serialVersionUID
      node.flags = in.get(skip(1));
      for (int left = in.getShort(skip(Short.BYTES)); left > 0; left--) {
        int size = primitiveSize(in.get(skip(1)));
        skipText(); // The field's name.
        node.primitiveBytes += size;
        if (size == 0) {
          node.objectFields++;
          child(node);
        }
      }
      customData(node);
      node.superclass = child(node);
    }

    private void array(SerialNode node, SerialNode type) throws IOException {
      int length = in.getInt(skip(Integer.BYTES));
      int size = primitiveSize(type.className.charAt(1));
      skip((long) length * size);
      children(node, size == 0 ? length : 0);
    }

    private void fields(SerialNode node, SerialNode type) throws IOException {
      if ((type.flags & SC_EXTERNALIZABLE) != 0) {
        customData(node);
        return;
      }
      if (type.superclass != null) {
        fields(node, type.superclass);
      }
      if ((type.flags & SC_WRITE_METHOD) == 0) {
        skip(type.primitiveBytes);
        children(node, type.objectFields);
        return;
      }
      if (type.primitiveBytes > 0 && !type.className.equals(withoutFields)) {
        if (stream[position] >= TC_BASE && stream[position] <= TC_MAX) {
          doubtful.add(type.className);
          rejectContentBeforeFields(type);
        }
        skip(type.primitiveBytes);
      }
      customData(node);
    }

    /** Throws if a reference or a string seems to be in the place of primitive fields. */
    private void rejectContentBeforeFields(SerialNode type) throws IOException {
      for (int at = position; at < position + type.primitiveBytes; at++) {
        if ((stream[at] == TC_REFERENCE || stream[at] == TC_STRING) && stream[at + 1] == 0) {
          throw new StreamCorruptedException(
              "the writeObject of " + type.className + " may not start with its fields");
        }
      }
    }

    /** Reads objects and blocks of bytes up to their end marker. */
    private void customData(SerialNode node) throws IOException {
      while (true) {
        int tag = stream[position];
        if (tag != TC_BLOCKDATA && tag != TC_BLOCKDATALONG && tag != TC_ENDBLOCKDATA) {
          child(node);
          continue;
        }
        skip(1);
        if (tag == TC_ENDBLOCKDATA) {
          return;
        }
        skip(
            tag == TC_BLOCKDATA
                ? Byte.toUnsignedInt(in.get(skip(1)))
                : in.getInt(skip(Integer.BYTES)));
      }
    }

    private void children(SerialNode parent, int count) throws IOException {
      for (int i = 0; i < count; i++) {
        child(parent);
      }
    }

    private SerialNode child(SerialNode parent) throws IOException {
      endGap(parent);
      SerialNode child = node();
      parent.children.add(child);
      return child;
    }

    private void endGap(SerialNode node) {
      if (node.gaps.length == 2 * node.gapCount) {
        node.gaps = Arrays.copyOf(node.gaps, 4 * node.gaps.length);
      }
      node.gaps[2 * node.gapCount] = gapStart;
      node.gaps[2 * node.gapCount++ + 1] = position;
      gapStart = position;
    }

    /** Skips a text with its length, and returns where it starts. */
    private int skipText() throws IOException {
      int start = skip(Short.BYTES);
      skip(in.getChar(start));
      return start;
    }

    /** Skips bytes, and returns where they start. A negative count skips none. */
    private int skip(long bytes) throws IOException {
      if (bytes > stream.length - position) {
        throw new EOFException();
      }
      int start = position;
      position += (int) Math.max(0, bytes);
      return start;
    }

    /** Returns the size in bytes of a field type; 0 for an object or an array. */
    private static int primitiveSize(int typeCode) {
      return switch (typeCode) {
        case 'B', 'Z' -> 1;
        case 'C', 'S' -> 2;
        case 'F', 'I' -> 4;
        case 'D', 'J' -> 8;
        default -> 0;
      };
    }
  }
}
