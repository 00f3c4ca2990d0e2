package io.ratiskv.spring;

import io.ratiskv.client.KvException;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.session.web.http.SessionRepositoryFilter;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Limits a request to one timeout while the cluster is unavailable. Spring Session reads and saves
 * a session several times per request, and again for the error page, so the request remembers its
 * first failure. The repository then rethrows it, or works without the session while the
 * application reports the error. Other requests are not affected.
 */
final class SessionOutageFilter extends OncePerRequestFilter implements Ordered {
  private static final String FAILURE = SessionOutageFilter.class.getName() + ".failure";
  private static final ThreadLocal<Dispatch> CURRENT = new ThreadLocal<>();

  private record Dispatch(HttpServletRequest request, HttpServletResponse response) {
    @Nullable KvException failure() {
      return (KvException) request.getAttribute(FAILURE);
    }
  }

  /** Records the failure for the rest of the current thread's request, if there is one. */
  static void record(KvException failure) {
    Dispatch dispatch = CURRENT.get();
    if (dispatch != null) {
      dispatch.request.setAttribute(FAILURE, failure);
    }
  }

  /** Throws the failure of this thread's request, if there is one. */
  static void rethrowOutage() {
    Dispatch dispatch = CURRENT.get();
    KvException failure = dispatch == null ? null : dispatch.failure();
    if (failure != null) {
      throw failure;
    }
  }

  /** Returns whether this thread's request has failed, and its response is already an error. */
  static boolean isReportingOutage() {
    Dispatch dispatch = CURRENT.get();
    return dispatch != null
        && dispatch.failure() != null
        && (dispatch.request.getDispatcherType() == DispatcherType.ERROR
            || dispatch.response.getStatus() >= HttpServletResponse.SC_INTERNAL_SERVER_ERROR);
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    Dispatch outer = CURRENT.get();
    CURRENT.set(new Dispatch(request, response));
    try {
      chain.doFilter(request, isReportingOutage() ? new ErrorPage(response) : response);
    } finally {
      if (outer == null) {
        CURRENT.remove();
      } else {
        CURRENT.set(outer);
      }
    }
  }

  @Override
  protected void doFilterNestedErrorDispatch(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    doFilterInternal(request, response, chain);
  }

  @Override
  protected boolean shouldNotFilterAsyncDispatch() {
    return false;
  }

  @Override
  protected boolean shouldNotFilterErrorDispatch() {
    return false;
  }

  @Override
  public int getOrder() {
    return SessionRepositoryFilter.DEFAULT_ORDER - 1;
  }

  /** Keeps an error page that requires a login from reporting the outage as a logout. */
  private static final class ErrorPage extends HttpServletResponseWrapper {
    ErrorPage(HttpServletResponse response) {
      super(response);
    }

    @Override
    public void sendRedirect(String location) {
      rethrowOutage();
    }

    @Override
    public void sendError(int status) throws IOException {
      check(status);
      super.sendError(status);
    }

    @Override
    public void sendError(int status, String message) throws IOException {
      check(status);
      super.sendError(status, message);
    }

    @Override
    public void setStatus(int status) {
      check(status);
      super.setStatus(status);
    }

    private static void check(int status) {
      if (status == SC_FOUND || status == SC_UNAUTHORIZED || status == SC_FORBIDDEN) {
        rethrowOutage();
      }
    }
  }
}
