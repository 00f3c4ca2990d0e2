# The pods of both manifests with their volumes and settings, but idle, so that a restore can work on the volumes.
# See "Restoring a backup" in docs/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../ratis-kv.yaml
  - ../ratis-kv-backup.yaml
patches:
  # The procedure checks IDLE before it changes a volume.
  - target: {kind: StatefulSet}
    patch: |-
      - {op: add, path: /spec/template/spec/containers/0/command, value: [sleep]}
      - {op: add, path: /spec/template/spec/containers/0/args, value: [infinity]}
      - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: IDLE, value: "true"}}
      - {op: add, path: /spec/template/spec/terminationGracePeriodSeconds, value: 1}
  - target: {kind: StatefulSet, name: kv}
    patch: |-
      - {op: remove, path: /spec/template/spec/containers/0/livenessProbe}
      - {op: remove, path: /spec/template/spec/containers/0/readinessProbe}
