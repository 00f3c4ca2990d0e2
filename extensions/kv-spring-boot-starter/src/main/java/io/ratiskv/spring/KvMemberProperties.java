package io.ratiskv.spring;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The settings of the cluster member in this application.
 *
 * @param id Name of this member, one of those in "members". Without it, the application is only a
 *     client.
 * @param members All members, as ID=HOST:PORT, ID=HOST:PORT, ...
 * @param data Data directory.
 * @param maxData Size limit of the store, the same for all members. The default is a twelfth of the
 *     heap, or derived from the smallest disk once all members use the rocksdb engine.
 * @param engine Storage engine: "memory", or "rocksdb", which keeps the data on disk and needs the
 *     dependency io.ratiskv:kv-rocksdb.
 * @param diskCache Size of the rocksdb engine's cache, outside the heap. The default is 256MB.
 * @param watchHistory Size of the change history from which watches resume. The default is 4MB.
 * @param insecurePlainText Whether members on different machines may communicate without TLS.
 * @param autoRejoin Whether the member rejoins automatically if its data is lost or corrupt.
 * @param http Address for the status page, as HOST:PORT. By default there is none.
 */
@ConfigurationProperties("ratiskv.member")
record KvMemberProperties(
    String id,
    @DefaultValue("") String members,
    @DefaultValue("data") Path data,
    @Nullable DataSize maxData,
    @DefaultValue("memory") String engine,
    @Nullable DataSize diskCache,
    @Nullable DataSize watchHistory,
    boolean insecurePlainText,
    @DefaultValue("true") boolean autoRejoin,
    @Nullable String http) {}
