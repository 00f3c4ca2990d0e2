package io.ratiskv.internal;

import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/**
 * A connection to one server that stays open between admin calls; not part of the API. Not
 * thread-safe.
 */
public interface AdminConnection extends AutoCloseable {
  /** Makes a call like {@link OperatorCalls#call}. After a failure, open a new connection. */
  <Q, R> R call(MethodDescriptor<Q, R> method, Q request);

  /** Closes the connection. Must be called once. */
  @Override
  void close();
}
