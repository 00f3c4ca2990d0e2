package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The checks of the operations manual that need no servers, and so can run in every build. */
class IncidentsIT {
  private static final Pattern DESTRUCTIVE = Pattern.compile("\\bkill -(9|KILL)|\\brm -\\w*r");

  @Test
  void theTestsKillServersAndDeleteTheirDataButNoProcedureDoes() throws IOException {
    String pages = Incidents.pages();

    assertThat(Incidents.addTo(pages).commands()).anyMatch(IncidentsIT::isDestructive);
    assertThat(Manual.read(pages).commands()).isNotEmpty().noneMatch(IncidentsIT::isDestructive);
  }

  private static boolean isDestructive(Manual.Command command) {
    return DESTRUCTIVE.matcher(command.line()).find();
  }
}
