# Before merging an update, see "Adding or upgrading a dependency" in CONTRIBUTING.md.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: monthly
    groups:
      maven:
        patterns: ["*"]
    ignore:
      # Servers run on one exact version of Ratis, and the generated code must match its shaded gRPC and protobuf.
      - dependency-name: "org.apache.ratis:*"
      - dependency-name: "io.grpc:*"
      - dependency-name: "com.google.protobuf:*"
      # Major versions are chosen by hand: two each of Jackson and JUnit are supported.
      - dependency-name: "*"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
