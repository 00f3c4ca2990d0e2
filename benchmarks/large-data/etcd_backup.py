"""Generates etcd's database, a bbolt file, because loading gigabytes through its API takes too long.

The layout is what etcd itself produces for new keys: one revision per key, in pages that are at most 90 % full.
"""

import os
import struct

PAGE = 4096
BRANCH, LEAF, META, FREELIST = 1, 2, 4, 16
ELEMENT = 16


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def revisions(keys, value_bytes):
    """Yields the rows of the bucket "key": a revision, and a KeyValue message."""
    before_value = b"\x20\x01\x2a" + varint(value_bytes)
    for number in range(keys):
        revision = varint(number + 2)
        yield (struct.pack(">QcQ", number + 2, b"_", 0),
               b"\x0a\x10key-%012d\x10%b\x18%b%b%b" % (number, revision, revision, before_value, os.urandom(value_bytes)))


def fnv1a(data):
    result = 0xCBF29CE484222325
    for byte in data:
        result = (result ^ byte) * 0x100000001B3 % 2**64
    return result


class Writer:
    def __init__(self, files):
        self.files, self.next = files, 0

    def page(self, kind, count, content):
        page = (struct.pack("<QHHI", self.next, kind, count, 0) + content).ljust(PAGE, b"\0")
        for file in self.files:
            file.write(page)
        self.next += 1
        return self.next - 1

    def node(self, kind, rows, flags=0):
        """Writes a leaf of (key, value), or a branch of (key, page). Returns its first key and its page."""
        elements, data = b"", b""
        for i, (key, value) in enumerate(rows):
            offset = ELEMENT * (len(rows) - i) + len(data)
            if kind == LEAF:
                elements, data = elements + struct.pack("<4I", flags, offset, len(key), len(value)), data + key + value
            else:
                elements, data = elements + struct.pack("<IIQ", offset, len(key), value), data + key
        return rows[0][0], self.page(kind, len(rows), elements + data)

    def level(self, kind, rows):
        nodes, filled, size = [], [], ELEMENT
        for key, value in rows:
            more = ELEMENT + len(key) + (len(value) if kind == LEAF else 0)
            if size + more > 0.9 * PAGE:
                nodes.append(self.node(kind, filled))
                filled, size = [], ELEMENT
            filled.append((key, value))
            size += more
        return nodes + [self.node(kind, filled)]


def write(paths, keys, value_bytes):
    """Writes the same database to each path. Values must fit in a page."""
    out = Writer([open(path, "wb", buffering=1 << 20) for path in paths])
    for kind in META, META, FREELIST:
        freelist = out.page(kind, 0, b"")
    nodes = out.level(LEAF, revisions(keys, value_bytes))
    while len(nodes) > 1:
        nodes = out.level(BRANCH, nodes)
    _, root = out.node(LEAF, [(b"key", struct.pack("<QQ", nodes[0][1], 0))], flags=1)
    pages, out.next = out.next, 0
    for file in out.files:
        file.seek(0)
    for transaction in 0, 1:
        meta = struct.pack("<4I5Q", 0xED0CDAED, 2, PAGE, 0, root, 0, freelist, pages, transaction)
        out.page(META, 0, meta + struct.pack("<Q", fnv1a(meta)))
    for file in out.files:
        file.flush()
        os.fsync(file.fileno())
        # Pages that stayed cached would not count against the server's cap.
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        file.close()
