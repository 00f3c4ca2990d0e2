package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.decode.EntryDecoder;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Measures the time per operation in each stage of applying it to the state. */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class OperationBenchmark {
  private static final int OPERATIONS = 256;

  private static ByteString operations(
      Operation.Kind kind, int count, int keys, int valueBytes, SplittableRandom random) {
    return Sample.operations(kind, random.ints(count, 0, keys), valueBytes);
  }

  /** A log entry with 256 puts, in the already encoded batches of one or more clients. */
  @State(Scope.Thread)
  public static class Entry {
    @Param({"1", "64"})
    public int batches;

    private byte[] encoded;

    @Setup
    public void encode() {
      SplittableRandom random = new SplittableRandom(7);
      int count = OPERATIONS / batches;
      List<Command> commands = new ArrayList<>();
      for (int i = 1; i <= batches; i++) {
        commands.add(
            Sample.batch(
                i, 1, operations(Operation.Kind.PUT, count, 10_000, Sample.VALUE_BYTES, random)));
      }
      encoded = Sample.entry(commands);
    }
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public Object decode(Entry entry) throws MalformedException {
    return EntryDecoder.decode(entry.encoded, FeatureLevel.NEWEST);
  }

  /** Batches on random keys, with a working set larger than the CPU caches. */
  @State(Scope.Thread)
  public static class Batches {
    private static final int COUNT = 1024;

    /** Values grow to a few kilobytes during a run. */
    private static final int APPENDED_BYTES = 8;

    @Param({"10000", "1000000"})
    public int keys;

    private Sample sample;
    private final ByteString[] puts = new ByteString[COUNT];
    private final ByteString[] appends = new ByteString[COUNT];
    private int next;

    @Setup
    public void load() {
      sample = new Sample(keys);
      SplittableRandom random = new SplittableRandom(7);
      for (int i = 0; i < COUNT; i++) {
        puts[i] = operations(Operation.Kind.PUT, OPERATIONS, keys, Sample.VALUE_BYTES, random);
        appends[i] = operations(Operation.Kind.APPEND, OPERATIONS, keys, APPENDED_BYTES, random);
      }
    }

    private void apply(ByteString[] batches) {
      next = (next + 1) % COUNT;
      sample.applyBatch(batches[next]);
    }
  }

  /** Measures all that a replica does for a put, plus the encoding of the entry. */
  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void applyPut(Batches batches) {
    batches.apply(batches.puts);
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void applyAppend(Batches batches) {
    batches.apply(batches.appends);
  }

  /** The store alone, without sessions or log entries. */
  @State(Scope.Thread)
  public static class Contents {
    @Param({"10000", "1000000"})
    public int keys;

    private final Store store = new Store(0);
    private final SplittableRandom random = new SplittableRandom(7);
    private final Bytes value = Bytes.wrap(new byte[Sample.VALUE_BYTES]);
    private Bytes[] names;

    @Setup
    public void load() {
      names = new Bytes[keys];
      for (int key = 0; key < keys; key++) {
        names[key] = Sample.key(key);
        store.replace(names[key], Value.of(value, key));
      }
    }

    private Bytes any() {
      return names[random.nextInt(keys)];
    }
  }

  @Benchmark
  public Value get(Contents of) {
    return of.store.get(of.any());
  }

  @Benchmark
  public Value put(Contents of) {
    return of.store.replace(of.any(), Value.of(of.value, 1));
  }
}
