package io.ratiskv.it.chaos;

import io.ratiskv.it.process.Placement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The environment of three server processes, and the faults that it allows. */
interface ProcessSetting extends AutoCloseable {
  /** Returns the environment in which a server runs. */
  Placement place(String id, Path folder);

  /** Returns the faults that this environment supports. */
  List<Fault> faults(ProcessCluster cluster);

  /** Copies the data that {@link #close} would destroy into the given directory. */
  default void keepData(Path folder) throws IOException {}

  /** Releases everything that this environment created. */
  @Override
  void close();

  /** Returns a setting without a special environment, whose faults are signals. */
  static ProcessSetting plain() {
    return new ProcessSetting() {
      @Override
      public Placement place(String id, Path folder) {
        return Placement.plain(folder);
      }

      @Override
      public List<Fault> faults(ProcessCluster cluster) {
        return new ProcessFaults(cluster).all();
      }

      @Override
      public void close() {}
    };
  }
}
