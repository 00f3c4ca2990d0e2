package io.ratiskv.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.xml.sax.InputSource;

class DependenciesTest {
  @Test
  void theTestKitHasNoTransitiveJUnitDependency() throws XPathExpressionException {
    String passedOn =
        "//dependency[starts-with(groupId, 'org.junit')][not(scope = 'provided' or scope = 'test')]";
    assertThat(XPathFactory.newInstance().newXPath().evaluate(passedOn, new InputSource("pom.xml")))
        .isEmpty();
  }
}
