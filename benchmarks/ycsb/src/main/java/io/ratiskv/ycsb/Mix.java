package io.ratiskv.ycsb;

import java.util.List;
import java.util.Map;
import java.util.Properties;
import site.ycsb.WorkloadException;
import site.ycsb.workloads.CoreWorkload;

/** The parameters of YCSB's six core workloads. A record has ten fields of 100 bytes. */
enum Mix {
  A("zipfian", Map.of("read", 0.5, "update", 0.5)),
  B("zipfian", Map.of("read", 0.95, "update", 0.05)),
  C("zipfian", Map.of("read", 1.0)),
  D("latest", Map.of("read", 0.95, "insert", 0.05)),
  E("zipfian", Map.of("scan", 0.95, "insert", 0.05)),
  F("zipfian", Map.of("read", 0.5, "readmodifywrite", 0.5));

  private final String distribution;

  @SuppressWarnings("ImmutableEnumChecker") // from Map.of
  private final Map<String, Double> proportions;

  Mix(String distribution, Map<String, Double> proportions) {
    this.distribution = distribution;
    this.proportions = proportions;
  }

  /** Creates the workload, on a table with this mix's name. */
  CoreWorkload workload(int records) throws WorkloadException {
    Properties settings = new Properties();
    for (String kind : List.of("read", "update", "insert", "scan", "readmodifywrite")) {
      settings.setProperty(kind + "proportion", proportions.getOrDefault(kind, 0.0).toString());
    }
    settings.setProperty("table", name());
    settings.setProperty("requestdistribution", distribution);
    settings.setProperty("recordcount", Integer.toString(records));
    // A turn ends by time. YCSB uses this number only to extend the distribution to inserted keys.
    settings.setProperty("operationcount", Integer.toString(records));
    settings.setProperty("maxscanlength", "100");
    settings.setProperty("writeallfields", "true");
    settings.setProperty("dataintegrity", "true");
    CoreWorkload workload = new CoreWorkload();
    workload.init(settings);
    return workload;
  }
}
