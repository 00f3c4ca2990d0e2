package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalDisksTest {
  private static final String MOUNTS =
      """
      server:/home /home nfs4 rw 0 0
      /dev/vda / ext4 rw 0 0
      /dev/vdb /home/ann/disk xfs rw 0 0
      /dev/vdc /volume ext4 rw 0 0
      s3fs /volume fuse.s3fs rw 0 0
      remote: /mnt/my\\040bucket fuse.rclone rw 0 0
      //server/share /mnt/share cifs rw 0 0
      host /mnt/host virtiofs rw 0 0
      none /mnt/new futurefs rw 0 0
      """;

  @ParameterizedTest
  @CsvSource({
    "/, true",
    "/var/backups, true",
    "/home, false",
    "/home/ann, false",
    "/home/ann/disk/backups, true",
    "/homework, true",
    "/volume/backups, false",
    "/mnt/my bucket, false",
    "/mnt/share, false",
    "/mnt/host, false",
    "/mnt/new, false"
  })
  void theInnermostAndNewestMountDecides(String directory, boolean isLocal) {
    assertThat(LocalDisks.contain(directory, MOUNTS)).isEqualTo(isLocal);
  }

  @Test
  void aDirectoryWhoseMountIsHiddenIsNotLocal() {
    assertThat(LocalDisks.contain("/backups", "proc /proc proc rw 0 0\n")).isFalse();
  }
}
