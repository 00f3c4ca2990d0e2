package io.ratiskv.service.security;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The PEM files of one TLS endpoint. They are reloaded when they change.
 *
 * @param certificate the certificate, followed by any intermediate certificates
 * @param key the unencrypted private key; may be the same file
 * @param trusted the trusted CA certificates; null if the remote side needs no certificate
 */
public record TlsFiles(Path certificate, Path key, @Nullable Path trusted) {}
