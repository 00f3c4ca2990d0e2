package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.session.web.http.SessionRepositoryFilter;

class SessionOutageTest {
  private interface Page {
    void serve(HttpServletRequest request, HttpServletResponse response) throws IOException;
  }

  private final AtomicInteger timeouts = new AtomicInteger();
  private final SilentServer server = new SilentServer();
  private final KvClient kv =
      server.client().callListener((kind, end, nanos) -> timeouts.incrementAndGet()).build();
  private final SessionFormat format =
      new SessionFormat("sessions/", Duration.ofMinutes(30), new JavaObjects(List.of(), null));
  private final SessionRepositoryFilter<KvSession> sessions =
      new SessionRepositoryFilter<>(new KvSessionRepository(kv, format));

  private MockHttpServletRequest request = new MockHttpServletRequest();
  private final MockHttpServletResponse response = new MockHttpServletResponse();

  @AfterEach
  void close() throws IOException {
    kv.close();
    server.close();
  }

  private void dispatch(Page page) throws ServletException, IOException {
    new SessionOutageFilter()
        .doFilter(
            request,
            response,
            (outerRequest, outerResponse) ->
                sessions.doFilter(
                    outerRequest,
                    outerResponse,
                    (in, out) -> page.serve((HttpServletRequest) in, (HttpServletResponse) out)));
  }

  private void assertFails(Page page) {
    assertThatThrownBy(() -> dispatch(page)).isInstanceOf(KvException.class);
  }

  private void assertTimeouts(int expected) {
    await().untilAsserted(() -> assertThat(timeouts).hasValue(expected));
  }

  private void failToReadTheSession() {
    request.setCookies(new Cookie("SESSION", "YW5uYQ=="));
    assertFails((in, out) -> in.getSession(false));
  }

  @Test
  void aRequestThatCannotSaveItsSessionWaitsOnceAndGetsItsErrorPage() throws Exception {
    assertFails((in, out) -> {
      in.getSession().setAttribute("user", "anna");
      out.flushBuffer();
    });
    request.setDispatcherType(DispatcherType.ERROR);
    dispatch((in, out) -> out.getWriter().append("sorry").flush());
    assertThat(response.getContentAsString()).isEqualTo("sorry");
    assertTimeouts(1);
  }

  @Test
  void anExceptionHandlerCanReportTheFailedSave() throws Exception {
    dispatch((in, out) -> {
      in.getSession().setAttribute("user", "anna");
      assertThatThrownBy(out::flushBuffer).isInstanceOf(KvException.class);
      out.setStatus(503);
      out.flushBuffer();
    });
    assertThat(response.getStatus()).isEqualTo(503);
    assertTimeouts(1);
  }

  @Test
  void aRequestThatCannotReadItsSessionIsNeverAnonymousExceptOnItsErrorPage() throws Exception {
    failToReadTheSession();
    assertFails((in, out) -> in.getSession(false));
    request.setDispatcherType(DispatcherType.ERROR);
    dispatch((in, out) -> assertThat(in.getSession(false)).isNull());
    assertTimeouts(1);
  }

  @Test
  void anErrorPageNeitherReplacesTheCookieNorAsksForALogin() {
    failToReadTheSession();
    request.setDispatcherType(DispatcherType.ERROR);
    assertFails((in, out) -> in.getSession());
    assertFails((in, out) -> out.sendRedirect("/login"));
    assertFails((in, out) -> out.sendError(401));
    assertThat(response.getHeaders("Set-Cookie")).isEmpty();
  }

  @Test
  void theNextRequestRetriesAfterAnOutage() {
    failToReadTheSession();
    request = new MockHttpServletRequest();
    failToReadTheSession();
    assertTimeouts(2);
  }

  @Test
  void aWebFluxRequestWaitsOnceAlthoughItsErrorResponseSavesTheSessionAgain() {
    KvReactiveSessionRepository reactive = new KvReactiveSessionRepository(kv, format);
    KvSession session = format.create();
    assertThatThrownBy(reactive.save(session).retry(1)::block).isInstanceOf(KvException.class);
    assertTimeouts(1);
  }
}
