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

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.StreamCorruptedException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

  /** The bytes before each child, and those after the last. */
  private final List<byte[]> gaps = new ArrayList<>();

  private final int tag;

  /** The content of a string of up to 64 KiB, or the class name of a descriptor. */
  private String text = "";

  // The layout that a descriptor defines for its class.
  private int flags;
  private int primitiveBytes;
  private int objectFields;
  private @Nullable SerialNode superclass;

  private SerialNode(int tag) {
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
      SerialNode unused = new Parser(stream, type).root();
      return true;
    } catch (IOException | IndexOutOfBoundsException e) {
      return false;
    }
  }

  String text() {
    return text;
  }

  boolean isInstanceOf(Class<?> type) {
    return tag == TC_OBJECT && children.get(0).text.equals(type.getName());
  }

  /** Returns the objects and arrays that this node is or refers to, directly or not. */
  List<SerialNode> objects() {
    return reachable().stream().filter(it -> it.tag == TC_OBJECT || it.tag == TC_ARRAY).toList();
  }

  /**
   * Returns whether the objects of both nodes have the same classes, fields and sizes. Their bytes
   * can still differ: deserialization changes the capacity of a {@code HashSet}, for example, and
   * which equal strings are the same object.
   */
  boolean hasSameLayout(SerialNode other) throws IOException {
    return layouts().equals(other.layouts());
  }

  /** The sizes also cover the data of a {@code writeObject}, which no descriptor shows. */
  private record Layout(ByteBuffer descriptor, int bytes, int children) {}

  private Set<Layout> layouts() throws IOException {
    IdentityHashMap<SerialNode, ByteBuffer> descriptors = new IdentityHashMap<>();
    Set<Layout> layouts = new HashSet<>();
    for (SerialNode object : objects()) {
      SerialNode type = object.children.get(0);
      ByteBuffer descriptor = descriptors.get(type);
      if (descriptor == null) {
        descriptor = ByteBuffer.wrap(type.toStream());
        descriptors.put(type, descriptor);
      }
      int bytes = object.gaps.stream().mapToInt(gap -> gap.length).sum();
      layouts.add(new Layout(descriptor, bytes, object.children.size()));
    }
    return layouts;
  }

  private Set<SerialNode> reachable() {
    Set<SerialNode> found = new HashSet<>();
    Deque<SerialNode> pending = new ArrayDeque<>(List.of(this));
    while (!pending.isEmpty()) {
      SerialNode node = pending.pop();
      if (found.add(node)) {
        pending.addAll(node.children);
      }
    }
    return found;
  }

  /** Returns a stream that contains this node and all that it refers to. */
  byte[] toStream() throws IOException {
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(stream);
    out.writeShort(STREAM_MAGIC);
    out.writeShort(STREAM_VERSION);
    write(out, new IdentityHashMap<>());
    return stream.toByteArray();
  }

  private void write(DataOutputStream out, Map<SerialNode, Integer> handles) throws IOException {
    Integer handle = handles.get(this);
    if (handle != null) {
      out.writeByte(TC_REFERENCE);
      out.writeInt(handle);
      return;
    }
    for (int i = 0; i < gaps.size(); i++) {
      if (tag != TC_NULL && i == (hasDescriptor() ? 1 : 0)) {
        handles.put(this, baseWireHandle + handles.size());
      }
      out.write(gaps.get(i));
      if (i < children.size()) {
        // Java accepts no reference as the name of an enum constant.
        boolean needsCopy = tag == TC_ENUM && i == 1 && handles.containsKey(children.get(i));
        (needsCopy ? children.get(i).copyOfString() : children.get(i)).write(out, handles);
      }
    }
  }

  private SerialNode copyOfString() {
    SerialNode copy = new SerialNode(tag);
    copy.gaps.addAll(gaps);
    return copy;
  }

  /** Returns whether the node starts with a descriptor, and so is numbered after it. */
  private boolean hasDescriptor() {
    return tag == TC_OBJECT || tag == TC_ARRAY || tag == TC_ENUM || tag == TC_CLASS;
  }

  private static final class Parser {
    private final byte[] stream;
    private final DataInputStream in;
    private final List<SerialNode> handles = new ArrayList<>();

    /** The class whose primitive fields are assumed to be omitted; null if there is none. */
    private final @Nullable String withoutFields;

    /** The classes with a {@code writeObject} whose primitive fields start like other content. */
    private final Set<String> doubtful = new HashSet<>();

    /** The position of the first byte that belongs to no node yet. */
    private int gapStart;

    Parser(byte[] stream, @Nullable String withoutFields) {
      this.stream = stream;
      this.withoutFields = withoutFields;
      this.in = new DataInputStream(new ByteArrayInputStream(stream));
    }

    SerialNode root() throws IOException {
      in.skipNBytes(2 * Short.BYTES);
      gapStart = position();
      SerialNode root = node();
      if (position() < stream.length) {
        throw new StreamCorruptedException("the stream continues after its object");
      }
      return root;
    }

    private SerialNode node() throws IOException {
      int tag = in.readByte();
      if (tag == TC_REFERENCE) {
        SerialNode earlier = handles.get(in.readInt() - baseWireHandle);
        gapStart = position();
        return earlier;
      }
      SerialNode node = new SerialNode(tag);
      SerialNode type = node.hasDescriptor() ? child(node) : node;
      if (tag != TC_NULL) {
        handles.add(node);
      }
      switch (tag) {
        case TC_NULL, TC_CLASS -> {}
        case TC_STRING -> node.text = in.readUTF();
        case TC_LONGSTRING -> in.skipNBytes(in.readLong());
        case TC_ENUM -> child(node);
        case TC_CLASSDESC -> descriptor(node);
        case TC_ARRAY -> array(node, type);
        case TC_OBJECT -> fields(node, type);
        default -> throw new StreamCorruptedException("unexpected type code " + tag);
      }
      endGap(node);
      return node;
    }

    private void descriptor(SerialNode node) throws IOException {
      node.text = in.readUTF();
      in.skipNBytes(Long.BYTES); // serialVersionUID
      node.flags = in.readByte();
      for (int left = in.readShort(); left > 0; left--) {
        int size = primitiveSize(in.readByte());
        in.skipNBytes(in.readUnsignedShort()); // The field's name.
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
      int length = in.readInt();
      int size = primitiveSize(type.text.charAt(1));
      in.skipNBytes((long) length * size);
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
        in.skipNBytes(type.primitiveBytes);
        children(node, type.objectFields);
        return;
      }
      if (type.primitiveBytes > 0 && !type.text.equals(withoutFields)) {
        if (stream[position()] >= TC_BASE && stream[position()] <= TC_MAX) {
          doubtful.add(type.text);
          rejectContentBeforeFields(type);
        }
        in.skipNBytes(type.primitiveBytes);
      }
      customData(node);
    }

    /** Throws if a reference or a string seems to be in the place of primitive fields. */
    private void rejectContentBeforeFields(SerialNode type) throws IOException {
      for (int at = position(); at < position() + type.primitiveBytes; at++) {
        if ((stream[at] == TC_REFERENCE || stream[at] == TC_STRING) && stream[at + 1] == 0) {
          throw new StreamCorruptedException(
              "the writeObject of " + type.text + " may not start with its fields");
        }
      }
    }

    /** Reads objects and blocks of bytes up to their end marker. */
    private void customData(SerialNode node) throws IOException {
      while (true) {
        int tag = stream[position()];
        if (tag != TC_BLOCKDATA && tag != TC_BLOCKDATALONG && tag != TC_ENDBLOCKDATA) {
          child(node);
          continue;
        }
        in.skipNBytes(1);
        if (tag == TC_ENDBLOCKDATA) {
          return;
        }
        in.skipNBytes(tag == TC_BLOCKDATA ? in.readUnsignedByte() : in.readInt());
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

    private void endGap(SerialNode node) throws IOException {
      node.gaps.add(Arrays.copyOfRange(stream, gapStart, position()));
      gapStart = position();
    }

    private int position() throws IOException {
      return stream.length - in.available();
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
