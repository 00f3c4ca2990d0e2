# A continuous backup of the cluster in ratis-kv.yaml. docs/kubernetes.md explains this file.
# Adjust the image, the namespace in the host names (default) and the volume.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv-backup
spec:
  serviceName: kv-backup
  # Only one process may write a directory, and servers hold their log for only one backup.
  replicas: 1
  selector:
    matchLabels: {app: kv-backup}
  template:
    metadata:
      labels: {app: kv-backup}
    spec:
      # This and the container's securityContext meet the restricted Pod Security level.
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: kv}
      containers:
        - name: backup
          image: ratis-kv:0.16.0
          # A subdirectory, because the volume's root belongs to another user.
          # The directory remembers its retention, which is 7d at first. Add --keep to change it.
          args: [backup, --continuous, /backups/kv]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          env:
            - name: KV_ENDPOINTS
              value: kv-0.kv.default.svc.cluster.local:7001,kv-1.kv.default.svc.cluster.local:7001,kv-2.kv.default.svc.cluster.local:7001
            - {name: KV_TLS_CERT, value: /tls/admin-backup.crt}
            - {name: KV_TLS_KEY, value: /tls/admin-backup.key}
            - {name: KV_TLS_CA, value: /tls/ca.crt}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            # Leaves room for kv history and kv export in this pod.
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: backups, mountPath: /backups}
            - {name: tls, mountPath: /tls}
      volumes:
        - name: tls
          secret: {secretName: kv-backup-tls, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: backups
      spec:
        # Choose a storage class that does not fail together with the servers' volumes.
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
