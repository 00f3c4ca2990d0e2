package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.BatchReply;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Fenced;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.SessionClosed;
import io.ratiskv.protocol.v1.SessionOpened;
import io.ratiskv.service.client.RequestMetrics.Kind;
import io.ratiskv.service.client.RequestMetrics.Outcome;
import io.ratiskv.service.commit.DataLimit;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.commit.Request;
import io.ratiskv.statemachine.core.Reply;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;

/**
 * A client's write request. An exception while sending the response closes the client's stream.
 *
 * @param isDiskFull returns whether a nearly full disk has lowered the data limit
 * @param diskFullReason names the server with that disk
 * @param observer is told the reply, unless the whole request is rejected
 * @param arrivedNanos the arrival time, from {@link System#nanoTime}
 */
record ClientWrite(
    ClientStream stream,
    Command command,
    int steps,
    long lingerNanos,
    BooleanSupplier isDiskFull,
    Supplier<String> diskFullReason,
    Consumer<Reply> observer,
    int bytes,
    long arrivedNanos)
    implements Request.Write {
  ClientWrite(
      ClientStream stream,
      Command command,
      int steps,
      long lingerNanos,
      DataLimit limit,
      Consumer<Reply> observer) {
    this(
        stream,
        command,
        steps,
        lingerNanos,
        limit::isDiskFull,
        limit::diskFullReason,
        observer,
        command.getSerializedSize(),
        System.nanoTime());
  }

  @Override
  public Object client() {
    return stream;
  }

  @Override
  public String origin() {
    return stream.origin;
  }

  @Override
  public boolean isAbandoned() {
    return !stream.isOpen();
  }

  @Override
  public void replied(Reply reply) {
    if (reply instanceof Reply.Refused why) {
      refused(Refusals.of(why.code(), why.actual(), why.limit()));
      return;
    }
    try {
      if (lingerNanos == 0) {
        stream.metrics.ended(kind(), outcome(reply), arrivedNanos);
      } else {
        stream.metrics.endedUntimed(kind(), outcome(reply));
      }
      if (reply instanceof Reply.Opened opened) {
        stream.uses(opened.session());
      }
      observer.accept(reply);
      stream.respond(message(reply));
    } catch (RuntimeException e) {
      stream.failUnexpectedly(e);
    }
  }

  private Kind kind() {
    return switch (command.getKindCase()) {
      case BATCH -> Kind.BATCH;
      case OPEN -> Kind.OPEN;
      case FENCE -> Kind.FENCE;
      default -> Kind.CLOSE;
    };
  }

  private Outcome outcome(Reply reply) {
    if (reply instanceof Reply.Applied applied && applied.duplicate()) {
      return Outcome.DUPLICATE;
    }
    return command.getDeniedCount() > 0 ? Outcome.DENIED : Outcome.DONE;
  }

  private ServerMessage message(Reply reply) {
    ServerMessage.Builder message = ServerMessage.newBuilder();
    switch (reply) {
      case Reply.Applied applied -> {
        boolean isFull = isDiskFull.getAsBoolean();
        message.setApplied(
            BatchReply.newBuilder()
                .setSession(applied.session())
                .setSequence(applied.sequence())
                .setDuplicate(applied.duplicate())
                .setDiskFull(isFull)
                .setDiskFullReason(isFull ? diskFullReason.get() : "")
                .setUnknownFields(result(applied.result())));
      }
      case Reply.Opened opened ->
          message.setOpened(
              SessionOpened.newBuilder()
                  .setSession(opened.session())
                  .setNonce(command.getOpen().getNonce()));
      case Reply.Closed closed ->
          message.setClosed(SessionClosed.newBuilder().setSession(closed.session()));
      case Reply.Fenced fenced ->
          message.setFenced(
              Fenced.newBuilder().setSession(fenced.session()).setSequence(fenced.sequence()));
      case Reply.Refused _, Reply.Expired _, Reply.Configured _ ->
          throw new IllegalArgumentException("not the result of a client's command: " + reply);
    }
    return message.build();
  }

  /**
   * Wraps the already encoded result as an unknown field. The wire format is the same as for the
   * typed field, and the apply thread does not have to decode the result.
   */
  private static UnknownFieldSet result(ByteString encoded) {
    return UnknownFieldSet.newBuilder()
        .addField(
            BatchReply.RESULT_FIELD_NUMBER,
            UnknownFieldSet.Field.newBuilder().addLengthDelimited(encoded).build())
        .build();
  }

  @Override
  public void refused(Refusal.Builder refusal) {
    switch (command.getKindCase()) {
      case OPEN -> refusal.setNonce(command.getOpen().getNonce());
      case BATCH ->
          refusal
              .setSequence(command.getBatch().getSequence())
              .setSession(command.getBatch().getSession());
      case FENCE ->
          refusal
              .setFence(command.getFence().getSequence())
              .setSession(command.getFence().getSession());
      default -> refusal.setClosing(command.getClose().getSession());
    }
    stream.refuse(kind(), refusal, arrivedNanos);
  }
}
