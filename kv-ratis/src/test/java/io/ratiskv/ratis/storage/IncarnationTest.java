package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.ServerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link Incarnation} and its identity file, which every version must be able to read. */
class IncarnationTest {
  private static final String NUMBER = "0123456789abcdef0123456789abcdef";
  private static final String OTHER = "fedcba9876543210fedcba9876543210";
  private static final ServerIdentity N1 = new ServerIdentity("orders", "n1");
  private static final Incarnation INITIAL =
      new Incarnation(
          N1, NUMBER, Incarnation.Status.INITIAL, Map.of("n1", NUMBER, "n2", OTHER), true, 0);

  @TempDir Path directory;

  private Path path;

  @BeforeEach
  void open() {
    path = directory.resolve("identity.properties");
  }

  @Test
  void anInitialMemberStoresTheIncarnationsOfAllInitialMembers() throws IOException {
    INITIAL.write(directory);
    assertThat(path)
        .hasContent(
            """
            format=1
            cluster=orders
            server=n1
            incarnation=0123456789abcdef0123456789abcdef
            status=initial
            ran=true
            epoch=0
            member.n1=0123456789abcdef0123456789abcdef
            member.n2=fedcba9876543210fedcba9876543210
            crc32c=a116e278
            """);
    assertThat(Incarnation.read(directory)).isEqualTo(INITIAL);
  }

  @Test
  void aJoinedServerStoresTheEpochAsAnUnsignedNumber() throws IOException {
    Incarnation joined =
        new Incarnation(N1, NUMBER, Incarnation.Status.JOINED, Map.of(), false, -1);
    joined.write(directory);
    assertThat(path).content().contains("status=joined\nran=false\nepoch=18446744073709551615\n");
    assertThat(Incarnation.read(directory)).isEqualTo(joined);
  }

  @Test
  void aNewerFormatIsRejectedButNotReportedAsCorruption() throws IOException {
    Files.writeString(path, withChecksum("format=3\nanything\n"));
    assertThatThrownBy(() -> Incarnation.read(directory))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessage(
            path
                + ": expected format 1 or 2, found format=3; start the server with the version of Ratis"
                + " KV that wrote it, or a newer one")
        .matches(e -> !((DataDirectoryException) e).isDataLost());
  }

  @Test
  void aDirectoryWithADatabaseHasFormatTwoUntilTheDatabaseIsGone() throws IOException {
    Incarnation onDisk = Incarnation.create(N1).asJoined(7).withDatabase(true).asRunning();
    onDisk.write(directory);
    assertThat(path).content().startsWith("format=2\n");
    assertThat(Incarnation.read(directory)).isEqualTo(onDisk);

    onDisk.withDatabase(false).write(directory);
    assertThat(path).content().startsWith("format=1\n");
  }

  @Test
  void everyFlippedBitIsDetected() throws IOException {
    INITIAL.write(directory);
    byte[] whole = Files.readAllBytes(path);
    for (int bit = 0; bit < whole.length * Byte.SIZE; bit++) {
      byte[] flipped = whole.clone();
      flipped[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
      assertCorrupt(flipped);
    }
  }

  @Test
  void aTruncatedOrExtendedFileIsDetected() throws IOException {
    INITIAL.write(directory);
    byte[] whole = Files.readAllBytes(path);
    for (int length = 0; length < whole.length; length++) {
      assertCorrupt(Arrays.copyOf(whole, length));
    }
    assertCorrupt(Arrays.copyOf(whole, whole.length + 1));
    assertCorrupt(new byte[4 << 20]);
  }

  @Test
  void malformedLinesWithAValidChecksumAreDetected() throws IOException {
    INITIAL.write(directory);
    String whole = Files.readString(path);
    String body = whole.substring(0, whole.indexOf("crc32c="));
    for (String changed :
        new String[] {
          "format=1\n", body + "x=y\n", body.replace("initial", "other"), body.replace("=n1", "=")
        }) {
      assertCorrupt(withChecksum(changed).getBytes(US_ASCII));
    }
  }

  @Test
  void theInitialMembersAgreeOnAnEpochThatIsUniqueToTheirCluster() {
    Incarnation n1 = Incarnation.create(new ServerIdentity("c", "n1"));
    Incarnation n2 = Incarnation.create(new ServerIdentity("c", "n2"));
    Map<String, String> members = Map.of("n1", n1.number(), "n2", n2.number());
    Incarnation member = n1.asInitialMember(members);
    assertThat(n2.asInitialMember(members).epoch()).isEqualTo(member.epoch()).isPositive();
    assertThat(n2.asInitialMember(members).raftGroup()).isEqualTo(member.raftGroup());

    Incarnation again = Incarnation.create(n1.server());
    Map<String, String> afterALoss = Map.of("n1", again.number(), "n2", n2.number());
    assertThat(again.asInitialMember(afterALoss).epoch()).isNotEqualTo(member.epoch());
  }

  @Test
  void allServersComputeTheSameGroupFromTheName() {
    assertThat(Incarnation.raftGroup("c", 0)).isEqualTo(Incarnation.raftGroup("c", 0));
    assertThat(Incarnation.raftGroup("c", 0)).isNotEqualTo(Incarnation.raftGroup("d", 0));
    // The group id is a directory name in every existing cluster, so it must never change.
    assertThat(Incarnation.raftGroup("kv", 0).getUuid())
        .hasToString("bff8a3be-b707-30c7-a67e-6f018538d560");
  }

  @Test
  void eachEpochOfAClusterHasItsOwnGroup() {
    assertThat(Incarnation.raftGroup("c", 1)).isNotEqualTo(Incarnation.raftGroup("c", 0));
    assertThat(Incarnation.raftGroup("c", 1)).isNotEqualTo(Incarnation.raftGroup("c", 2));
  }

  private void assertCorrupt(byte[] content) throws IOException {
    Files.write(path, content);
    assertThatThrownBy(() -> Incarnation.read(directory))
        .as(() -> new String(content, 0, Math.min(content.length, 1000), US_ASCII))
        .isInstanceOfSatisfying(
            DataDirectoryException.class, e -> assertThat(e.isDataLost()).isTrue())
        .hasMessageStartingWith(path + ": expected ")
        .hasMessageContaining("rejoin");
  }

  private static String withChecksum(String body) {
    CRC32C checksum = new CRC32C();
    checksum.update(body.getBytes(US_ASCII));
    return body + String.format("crc32c=%08x\n", checksum.getValue());
  }
}
