package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Measures writing and reading a snapshot, and how writing one delays concurrent entries. */
@State(Scope.Thread)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
public class SnapshotBenchmark {
  private static final int OPERATIONS = 16;
  private static final int BATCHES = 4096;

  @Param({"1000000"})
  public int keys;

  private Sample sample;
  private Path file;
  private final ByteString[] puts = new ByteString[BATCHES];
  private int next;
  private CompletableFuture<Void> writing = CompletableFuture.completedFuture(null);

  @Setup
  public void load() throws IOException {
    sample = new Sample(keys);
    file = Files.createTempFile("kv-jmh", ".snapshot");
    write();
    SplittableRandom random = new SplittableRandom(7);
    for (int i = 0; i < BATCHES; i++) {
      puts[i] =
          Sample.operations(
              Operation.Kind.PUT, random.ints(OPERATIONS, 0, keys), Sample.VALUE_BYTES);
    }
  }

  @TearDown
  public void remove() throws IOException {
    writing.join();
    Files.delete(file);
  }

  /** Writes a snapshot and syncs it to disk, as a server does. */
  @Benchmark
  @BenchmarkMode(Mode.SingleShotTime)
  public void write() throws IOException {
    DurableFiles.write(file, out -> SnapshotWriter.write(sample.view(), out));
  }

  /** Reads and verifies a whole snapshot from the page cache. */
  @Benchmark
  @BenchmarkMode(Mode.SingleShotTime)
  public Object read() throws IOException {
    return SnapshotReader.read(file);
  }

  /** Applies batches of 16 puts sequentially. The highest percentiles show the pauses. */
  @Benchmark
  @BenchmarkMode(Mode.SampleTime)
  public void apply() {
    next = (next + 1) % BATCHES;
    sample.applyBatch(puts[next]);
  }

  /** Applies the same batches while snapshots are written continuously. */
  @Benchmark
  @BenchmarkMode(Mode.SampleTime)
  public void applyMeanwhile() {
    if (writing.isDone()) {
      SnapshotView present = sample.view();
      writing = CompletableFuture.runAsync(() -> discard(present));
    }
    apply();
  }

  private static void discard(SnapshotView snapshot) {
    try {
      SnapshotWriter.write(snapshot, OutputStream.nullOutputStream());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
