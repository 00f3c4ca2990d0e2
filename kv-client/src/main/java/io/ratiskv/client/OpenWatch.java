package io.ratiskv.client;

import io.ratiskv.client.internal.stream.WatchCall;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.internal.MustStartInTime;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Delivers the replies of a watch to its listener. */
final class OpenWatch implements Watch {
  private static final ClientLog LOG = ClientLog.of(Watch.class);
  private static final Pattern POSITION = Pattern.compile("(\\d{1,18})-(\\d{1,18})");

  private final WatchListener listener;
  private final boolean hasPrevious;
  private final WatchCall call;

  private volatile long version;
  private volatile String position = "";

  /** Accessed only by the delivery task. */
  private boolean hasEnded;

  private OpenWatch(WatchListener listener, boolean hasPrevious, WatchCall call) {
    this.listener = listener;
    this.hasPrevious = hasPrevious;
    this.call = call;
  }

  /**
   * Starts a watch, which keeps trying unless its listener {@link MustStartInTime}.
   *
   * @param request specifies the start position, and whether changes include previous values
   */
  static OpenWatch begin(
      Calls calls, KeyRange range, WatchRequest.Builder request, WatchListener listener) {
    Executor executor =
        listener instanceof BackgroundWatchListener ? calls::inBackground : calls.engine()::execute;
    return begin(calls, range, request, listener, executor);
  }

  /** Starts a watch whose listener runs on the given executor. */
  static OpenWatch begin(
      Calls calls,
      KeyRange range,
      WatchRequest.Builder request,
      WatchListener listener,
      Executor executor) {
    request.setFrom(range.from()).setEnd(range.end());
    WatchCall call =
        calls.engine().watch(request, calls.timeoutNanos(), listener instanceof MustStartInTime);
    OpenWatch watch = new OpenWatch(listener, request.getWithPrevious(), call);
    call.onChange(watch::deliver, executor);
    return watch;
  }

  /** Returns a request for the changes after a position, or from now on if it is empty. */
  static WatchRequest.Builder after(String position) {
    if (position.isEmpty()) {
      return WatchRequest.newBuilder().setStart(WatchRequest.Start.NEXT_CHANGE);
    }
    Matcher numbers = POSITION.matcher(position);
    if (!numbers.matches()) {
      throw new IllegalArgumentException(
          "invalid watch position; expected a value from Watch.position(), such as 0-17");
    }
    return WatchRequest.newBuilder()
        .setStart(WatchRequest.Start.CHANGES)
        .setEpoch(Long.parseLong(numbers.group(1)))
        .setAfterVersion(Long.parseLong(numbers.group(2)));
  }

  /** Logs an end that the application has neither caused nor handled. */
  static void logEnd(Object listener, KvException why) {
    if (!(why instanceof ClientClosedException)) {
      LOG.error(
          "The watch of {} has ended, and receives no more changes: {}",
          listener.getClass().getName(),
          why.getMessage());
    }
  }

  /** Asks the server for its current position; see {@link WatchCall#requestPosition}. */
  void requestPosition() {
    call.requestPosition();
  }

  long outOfContactNanos() {
    return call.outOfContactNanos();
  }

  @Override
  public long version() {
    return version;
  }

  @Override
  public String position() {
    return position;
  }

  @Override
  public void close() {
    call.close();
  }

  private void deliver() {
    while (!hasEnded) {
      WatchReply whole;
      try {
        whole = Calls.taken(call.nextReply(), call);
      } catch (KvException e) {
        end(e);
        return;
      }
      if (whole == null) {
        return;
      }
      try {
        dispatch(whole);
      } catch (MirrorEntries.Mismatch e) {
        LOG.warn("A mirror loads its state again, because {}", e.getMessage());
        call.reloadState();
      } catch (Throwable e) {
        close();
        String text = "the listener of a watch threw " + e;
        end(new ListenerFailedException(new KvException.Reason(text, Outcome.NOT_APPLIED, e)));
        throw e;
      }
    }
  }

  private void dispatch(WatchReply whole) {
    if (whole.getIsState()) {
      listener.state(whole.getStateList().stream().map(Entry::of).toList());
    }
    if (whole.getChangesCount() > 0) {
      listener.changed(
          whole.getChangesList().stream().map(change -> new Change(change, hasPrevious)).toList());
    }
    version = whole.getVersion();
    position = whole.getEpoch() + "-" + version;
    listener.reached(version);
  }

  private void end(KvException why) {
    hasEnded = true;
    listener.ended(why);
  }
}
