package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ReadReply;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.service.commit.Request;
import io.ratiskv.statemachine.core.KvState;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A client's check that this server is still the leader. It is confirmed like a read, but reads
 * nothing. It therefore needs no permission, and the request metrics do not count it.
 */
record ClientPing(ClientStream stream, long lingerNanos) implements Request.ReadOnly {
  /** What clients send as a ping. Their real reads have an ID. */
  static final Read READ = Read.newBuilder().addKeys(ByteString.copyFrom(new byte[1])).build();

  private static final ServerMessage REPLY =
      ServerMessage.newBuilder().setRead(ReadReply.getDefaultInstance()).build();

  @Override
  public int bytes() {
    return READ.getSerializedSize();
  }

  @Override
  public Object client() {
    return stream;
  }

  @Override
  public void serve(KvState state) {
    respond(REPLY);
  }

  @Override
  public void refused(Refusal.Builder refusal) {
    refusal.setRead(READ.getId()).setUnknown(false);
    respond(ServerMessage.newBuilder().setRefusal(refusal).build());
  }

  private void respond(ServerMessage message) {
    try {
      stream.respond(message);
    } catch (RuntimeException e) {
      stream.failUnexpectedly(e);
    }
  }
}
