package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.api.KVGrpc.KVImplBase;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.stub.StreamObserver;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.grpc.server.lifecycle.GrpcServerLifecycle;

/** Runs the client alongside jetcd and Spring gRPC, which use other gRPC and protobuf versions. */
@Slow
@ExtendWith(KvClusterExtension.class)
class OneClassPathTest {
  @EnableAutoConfiguration
  static class Application {
    @Bean
    Etcd etcd(KvClient kv) {
      return new Etcd(kv);
    }
  }

  /** A minimal etcd service, with only put and get, that stores its data in Ratis KV. */
  static final class Etcd extends KVImplBase {
    private final KvClient kv;

    Etcd(KvClient kv) {
      this.kv = kv;
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      kv.put(request.getKey().toStringUtf8(), request.getValue().toStringUtf8());
      observer.onNext(PutResponse.getDefaultInstance());
      observer.onCompleted();
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      Optional<String> value =
          Optional.ofNullable(kv.get(request.getKey().toStringUtf8()).valueAsString());
      RangeResponse.Builder response = RangeResponse.newBuilder();
      value.ifPresent(text ->
          response.addKvs(
              KeyValue.newBuilder()
                  .setKey(request.getKey())
                  .setValue(ByteString.copyFromUtf8(text))));
      observer.onNext(response.build());
      observer.onCompleted();
    }
  }

  @Test
  void theClientCoexistsWithJetcdAndSpringGrpcOnOneClassPath(TestCluster cluster) throws Exception {
    try (ConfigurableApplicationContext application =
            new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties(
                    "ratiskv.endpoints=" + String.join(",", cluster.endpoints()),
                    "spring.application.name=shop",
                    "spring.grpc.server.address=127.0.0.1",
                    "spring.grpc.server.port=0")
                .run("--spring.grpc.server.enabled=true");
        Client etcd =
            Client.builder()
                .endpoints(
                    "http://127.0.0.1:" + application.getBean(GrpcServerLifecycle.class).getPort())
                .build()) {
      etcd.getKVClient().put(bytes("greeting"), bytes("hello")).get(1, TimeUnit.MINUTES);
      assertThat(etcd.getKVClient().get(bytes("greeting")).get(1, TimeUnit.MINUTES).getKvs())
          .singleElement()
          .satisfies(found -> assertThat(found.getValue()).isEqualTo(bytes("hello")));
      assertThat(application.getBean(KvClient.class).get("greeting").valueAsString())
          .isEqualTo("hello");
    }
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }
}
