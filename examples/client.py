"""A client in Python: a put and a get, with the protocol that kv.proto describes.

On Debian: apt install python3-grpcio protobuf-compiler. Then, in the root of the repository or the archive:

    protoc -I kv-protocol/src/main/proto --python_out=/tmp ratiskv/v1/kv.proto
    PYTHONPATH=/tmp python3 examples/client.py 127.0.0.1:7001
"""
import os
import queue
import sys

import grpc
from ratiskv.v1 import kv_pb2 as kv


class Connection:
    """One stream to one server. A request waits for its answer."""

    def __init__(self, endpoint):
        self.requests = queue.SimpleQueue()
        connect = grpc.insecure_channel(endpoint).stream_stream(
            "/ratiskv.v1.Kv/Connect", kv.ClientMessage.SerializeToString, kv.ServerMessage.FromString)
        self.answers = connect(iter(self.requests.get, None))

    def call(self, **request):
        self.requests.put(kv.ClientMessage(**request))
        answer = next(self.answers)
        if answer.HasField("refusal"):
            raise RuntimeError(answer.refusal.message)
        return answer


# Any server says who leads. The leader does the rest.
hello = kv.Hello(protocol_version=1)
leader = Connection(sys.argv[1]).call(hello=hello).welcome.leader.endpoint
server = Connection(leader)
server.call(hello=hello)

# Writes belong to a session, and have the numbers 1, 2, 3 and so on. If an answer is lost, send the same bytes
# with the same number again: the write takes effect once.
session = server.call(open=kv.OpenSession(nonce=os.urandom(16))).opened.session
put = kv.Operation(kind=kv.Operation.PUT, key=b"greeting", value=b"hello from Python")
operations = kv.Operations(operation=[put]).SerializeToString()
reply = server.call(batch=kv.Batch(session=session, sequence=1, first_unanswered=1, operations=operations))
print("bytes written:", reply.applied.result.numbers[0])

found = server.call(read=kv.Read(id=1, keys=[b"greeting"])).read.results[0]
print(found.value.decode())

server.call(close=kv.CloseSession(session=session))
