import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.ratis.thirdparty.com.google.gson.Gson;
import org.apache.ratis.thirdparty.com.google.gson.GsonBuilder;

/**
 * Writes the third-party notices and the CycloneDX SBOM of the packages. The Maven plugins for both
 * see only the dependency graph, which lacks the libraries that are shaded or linked into a jar.
 *
 * <p>Shaded libraries are read from the jars' metadata. {@code libraries.json} has the rest:
 *
 * <ul>
 *   <li>{@code licenses}: for each Maven group or native library, an SPDX expression, and the files
 *       in {@code licenses/} that complete the license and notice files in its jars.
 *   <li>{@code staticallyLinked}: the native libraries in one exact version of an artifact, so that
 *       an upgrade fails the build until the list is checked. Netty's native jars name theirs in
 *       the manifest, and RocksDB in its Makefile.
 * </ul>
 *
 * <p>Arguments: the output of {@code dependency:list}, the directory of {@code libraries.json}, the
 * project's version, and the output directory.
 */
final class ThirdParty {
  private static final String OUR_GROUP = "io.ratiskv";
  private static final Gson GSON =
      new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();

  /** Matches group:artifact:jar[:classifier]:version:scope:path. The path may have a drive. */
  private static final Pattern DEPENDENCY =
      Pattern.compile(
          "([\\w.-]+):([\\w.-]+):jar:(?:([\\w.-]+):)?([\\w.+-]+):(?:compile|runtime):(.+\\.jar)");

  /** Matches group:artifact:type:version at the end of a line of META-INF/DEPENDENCIES. */
  private static final Pattern SHADED =
      Pattern.compile("(?m)^  - .* ([\\w.-]+):([\\w.-]+):\\w+:([\\w.+-]+)$");

  private static final Pattern LEGAL_FILE =
      Pattern.compile("(?i)(?!.*(\\.class|/)$).*(licen[cs]e|notice|copying).*");

  private static final String PREAMBLE =
      """
      Third-party notices for Ratis KV %s

      Ratis KV includes the libraries listed below, whose license texts and notices follow the list.
      Where a library offers a choice of licenses, it is distributed under the first. The source code
      of a library with Maven coordinates is available from its project and from Maven Central.

      """;

  record Table(Map<String, License> licenses, Map<String, List<Linked>> staticallyLinked) {}

  record License(String spdx, List<String> texts) {}

  /** A native library; {@code cpe} is its vendor and product in vulnerability databases. */
  record Linked(String name, String version, String cpe) {}

  /** A jar, or a library inside one. */
  private static final class Library {
    final String group;
    final String name;
    final String version;
    final String purl;
    final Set<String> contains = new TreeSet<>();
    final List<String> texts = new ArrayList<>();
    String spdx = "Apache-2.0";
    String cpe;
    String sha256;

    /** The group is null for a native library, and the classifier if there is none. */
    Library(String group, String name, String version, String classifier) {
      this.group = group;
      this.name = name;
      this.version = version;
      String qualifiers =
          classifier == null ? "type=jar" : "classifier=" + classifier + "&type=jar";
      purl =
          group == null
              ? "pkg:generic/%s@%s".formatted(name, version)
              : "pkg:maven/%s/%s@%s?%s".formatted(group, name, version, qualifiers);
    }

    @Override
    public String toString() {
      return group == null ? name + " " + version : group + ":" + name + ":" + version;
    }
  }

  private final Map<String, Library> libraries = new TreeMap<>();
  private final Set<String> jars = new TreeSet<>();
  private final List<String> problems = new ArrayList<>();

  public static void main(String[] arguments) throws IOException, NoSuchAlgorithmException {
    Path tableFile = Path.of(arguments[1], "libraries.json");
    String version = arguments[2];
    Path output = Path.of(arguments[3]);
    Table table = GSON.fromJson(Files.readString(tableFile), Table.class);

    ThirdParty found = new ThirdParty();
    found.addJars(Files.readString(Path.of(arguments[0])));
    table.staticallyLinked().forEach(found::addLinked);
    found.addLicenses(table.licenses(), tableFile.resolveSibling("licenses"));
    if (!found.problems.isEmpty()) {
      found.problems.forEach(problem -> System.err.println(tableFile + ": " + problem));
      System.exit(1);
    }
    Files.writeString(output.resolve("THIRD-PARTY-NOTICES.txt"), found.notices(version));
    Files.writeString(output.resolve("ratis-kv-" + version + ".cdx.json"), found.sbom(version));
  }

  private Library add(Library library) {
    return libraries.computeIfAbsent(library.purl, purl -> library);
  }

  private void addJars(String dependencies) throws IOException, NoSuchAlgorithmException {
    for (Matcher line = DEPENDENCY.matcher(dependencies); line.find(); ) {
      Library jar = add(new Library(line.group(1), line.group(2), line.group(4), line.group(3)));
      jars.add(jar.purl);
      Path file = Path.of(line.group(5));
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
      jar.sha256 = HexFormat.of().formatHex(digest);
      try (ZipFile zip = new ZipFile(file.toFile())) {
        for (String entry : zip.stream().map(ZipEntry::getName).sorted().toList()) {
          if (entry.startsWith("META-INF/maven/") && entry.endsWith("/pom.properties")) {
            Properties pom = new Properties();
            pom.load(zip.getInputStream(zip.getEntry(entry)));
            addShaded(
                jar,
                pom.getProperty("groupId"),
                pom.getProperty("artifactId"),
                pom.getProperty("version"));
          } else if (LEGAL_FILE.matcher(entry).matches()) {
            jar.texts.add(read(zip, entry));
          }
        }
        if (jar.name.equals("ratis-thirdparty-misc")) {
          addShadedByRatis(jar, zip);
        }
      }
    }
  }

  /**
   * Adds the dependencies that Ratis's build lists and does not exclude from shading. gRPC and
   * protobuf are not built with Maven, so they leave no pom.properties.
   */
  private void addShadedByRatis(Library jar, ZipFile zip) throws IOException {
    String pom = read(zip, "META-INF/maven/" + jar.group + "/" + jar.name + "/pom.xml");
    for (Matcher line = SHADED.matcher(read(zip, "META-INF/DEPENDENCIES")); line.find(); ) {
      if (!pom.contains("<exclude>" + line.group(1) + ":" + line.group(2) + "</exclude>")) {
        addShaded(jar, line.group(1), line.group(2), line.group(3));
      }
    }
  }

  private void addShaded(Library jar, String group, String name, String version) {
    if (!(group.equals(jar.group) && name.equals(jar.name))) {
      jar.contains.add(add(new Library(group, name, version, null)).purl);
    }
  }

  private void addLinked(String artifact, List<Linked> linked) {
    List<Library> hosts =
        libraries.values().stream().filter(host -> host.toString().equals(artifact)).toList();
    if (hosts.isEmpty()) {
      problems.add(
          artifact + " is no longer a dependency; list what its new version links statically");
    }
    for (Linked one : linked) {
      Library library = add(new Library(null, one.name(), one.version(), null));
      library.cpe = "cpe:2.3:a:%s:%s:*:*:*:*:*:*:*".formatted(one.cpe(), one.version());
      hosts.forEach(host -> host.contains.add(library.purl));
    }
  }

  private void addLicenses(Map<String, License> licenses, Path directory) throws IOException {
    for (Library library : thirdParty()) {
      String key = library.group == null ? library.name : library.group;
      License license = licenses.get(key);
      if (license == null) {
        problems.add("%s has no license; add \"%s\" to \"licenses\"".formatted(library, key));
        continue;
      }
      library.spdx = license.spdx();
      for (String text : license.texts()) {
        library.texts.add(Files.readString(directory.resolve(text + ".txt")));
      }
      if (library.texts.isEmpty()) {
        problems.add("%s has no license text; add one to \"%s\"".formatted(library, key));
      }
    }
  }

  private List<Library> thirdParty() {
    return libraries.values().stream().filter(one -> !OUR_GROUP.equals(one.group)).toList();
  }

  private String notices(String version) {
    StringBuilder out = new StringBuilder(PREAMBLE.formatted(version));
    jars.stream()
        .map(libraries::get)
        .filter(jar -> !jar.group.equals(OUR_GROUP))
        .forEach(jar -> list(jar, "", out));

    Map<String, Set<String>> librariesByText = new LinkedHashMap<>();
    for (Library library : thirdParty()) {
      for (String text : library.texts) {
        String trimmed = text.replace("\r\n", "\n").replaceFirst("^\n+", "").stripTrailing();
        librariesByText.computeIfAbsent(trimmed, key -> new TreeSet<>()).add(library.toString());
      }
    }
    String rule = "=".repeat(100);
    librariesByText.forEach((text, names) ->
        out.append("\n%s\n%s\n%s\n\n%s\n".formatted(rule, String.join("\n", names), rule, text)));
    return out.toString();
  }

  private void list(Library library, String indent, StringBuilder out) {
    out.append("%s%s (%s)\n".formatted(indent, library, library.spdx));
    library.contains.forEach(purl -> list(libraries.get(purl), indent + "    ", out));
  }

  /** Returns a document in which the product depends on its jars, and each on what it contains. */
  private String sbom(String version) {
    Library product = new Library(null, "ratis-kv", version, null);
    List<Object> components = new ArrayList<>();
    List<Object> dependencies =
        new ArrayList<>(List.of(object("ref", product.purl, "dependsOn", jars)));
    for (Library library : libraries.values()) {
      Map<String, Object> component = component("library", library);
      if (library.sha256 != null) {
        component.put("hashes", List.of(object("alg", "SHA-256", "content", library.sha256)));
      }
      components.add(component);
      if (!library.contains.isEmpty()) {
        dependencies.add(object("ref", library.purl, "dependsOn", library.contains));
      }
    }
    Map<String, Object> sbom = object("bomFormat", "CycloneDX", "specVersion", "1.6");
    sbom.put("version", 1);
    sbom.put("metadata", Map.of("component", component("application", product)));
    sbom.put("components", components);
    sbom.put("dependencies", dependencies);
    return GSON.toJson(sbom) + "\n";
  }

  /** Gson omits the fields that are null. */
  private static Map<String, Object> component(String type, Library library) {
    Map<String, Object> component = object("type", type, "bom-ref", library.purl);
    component.put("group", library.group);
    component.put("name", library.name);
    component.put("version", library.version);
    component.put("purl", library.purl);
    component.put("cpe", library.cpe);
    component.put("licenses", List.of(Map.of("expression", library.spdx)));
    return component;
  }

  /** Unlike {@code Map.of}, keeps the order of the keys, which a reproducible build needs. */
  private static Map<String, Object> object(String key1, Object one, String key2, Object two) {
    Map<String, Object> object = new LinkedHashMap<>();
    object.put(key1, one);
    object.put(key2, two);
    return object;
  }

  private static String read(ZipFile zip, String entry) throws IOException {
    ZipEntry found = zip.getEntry(entry);
    if (found == null) {
      throw new IOException(zip.getName() + " has no " + entry);
    }
    try (InputStream in = zip.getInputStream(found)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
