# Three servers, each with a volume and a certificate. docs/kubernetes.md explains this file.
# Adjust the image, the namespace in the host names (default), the memory and the volume size.
# The pods of a new cluster become ready after one 'kubectl exec kv-0 -- kv init'. Never run that command from an
# init container or a hook: it would create an empty cluster on the day that the volumes are missing.

# Gives each pod a stable DNS name, even while it is not ready. Use these names as the endpoints of
# applications inside the Kubernetes cluster.
apiVersion: v1
kind: Service
metadata:
  name: kv
spec:
  clusterIP: None
  # The servers must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: kv}
  ports:
    - {name: clients, port: 7001}
    - {name: servers, port: 7101}
    - {name: http, port: 7201}
---
# A single address for clients: any server relays calls to the leader. The server certificates must contain
# this name. It routes only to ready pods, so without a quorum it serves nothing, not even stale reads.
apiVersion: v1
kind: Service
metadata:
  name: kv-client
spec:
  selector: {app: kv}
  ports:
    - {name: clients, port: 7001}
---
# Node drains evict only one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: kv}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv
spec:
  serviceName: kv
  replicas: 3
  # Starts all pods in parallel: a new cluster bootstraps only when all its servers run.
  podManagementPolicy: Parallel
  # A restarted pod has a new address, and cluster DNS and a client's JVM may each cache the old one for 30 s.
  # A rolling update waits that long, so that clients can reach this server before the next one stops.
  minReadySeconds: 60
  selector:
    matchLabels: {app: kv}
  template:
    metadata:
      labels: {app: kv}
    spec:
      # A stopping server transfers leadership and drains its requests within 15 s.
      terminationGracePeriodSeconds: 30
      # This and the container's securityContext meet the restricted Pod Security level.
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: kv}
      containers:
        - name: kv
          image: ratis-kv:0.16.0
          args: [server]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: KV_ID, value: $(POD_NAME)}
            - name: KV_SERVERS
              value: >-
                kv-0=kv-0.kv.default.svc.cluster.local:7001/kv-0.kv.default.svc.cluster.local:7101,
                kv-1=kv-1.kv.default.svc.cluster.local:7001/kv-1.kv.default.svc.cluster.local:7101,
                kv-2=kv-2.kv.default.svc.cluster.local:7001/kv-2.kv.default.svc.cluster.local:7101
            # A subdirectory, because the volume's root belongs to another user.
            - {name: KV_DATA, value: /data/$(POD_NAME)}
            # A server whose volume is empty or corrupt rejoins automatically.
            - {name: KV_AUTO_REJOIN, value: "true"}
            # kubectl port-forward connects to the pod's loopback address.
            - {name: KV_LISTEN_CLIENT, value: "0.0.0.0:7001"}
            - {name: KV_HTTP, value: "0.0.0.0:7201"}
            - {name: KV_TLS_CERT, value: /tls/peer-$(POD_NAME).crt}
            - {name: KV_TLS_KEY, value: /tls/peer-$(POD_NAME).key}
            - {name: KV_TLS_CA, value: /tls/ca.crt}
            - {name: KV_PEER_TLS_CERT, value: /tls/peer-$(POD_NAME).crt}
            - {name: KV_PEER_TLS_KEY, value: /tls/peer-$(POD_NAME).key}
            - {name: KV_PEER_TLS_CA, value: /tls/ca.crt}
            - {name: KV_ACCESS_RULES, value: /rules/access-rules}
            - {name: KV_LOG_JSON, value: "true"}
            # For kubectl exec kv-0 -- kv status.
            - name: KV_ENDPOINTS
              value: kv-0.kv.default.svc.cluster.local:7001,kv-1.kv.default.svc.cluster.local:7001,kv-2.kv.default.svc.cluster.local:7001
            # For data larger than memory; see docs/storage.md.
            # - {name: KV_ENGINE, value: rocksdb}
            # - {name: KV_DISK_CACHE, value: 256MiB}
            # - {name: KV_MAX_DATA, value: 6GiB}
            # With the memory engine, the heap holds all data; see "Requirements and sizing" in docs/operations.md.
            - {name: KV_SERVER_JAVA_OPTS, value: -Xms2g -Xmx2g}
          resources:
            # The heap, and 1 GiB for the JVM and for RocksDB with its default cache.
            requests: {cpu: "1", memory: 3Gi}
            # Replies to slow clients wait in direct memory, which can grow as large as the heap.
            limits: {memory: 5Gi}
          ports:
            - {name: clients, containerPort: 7001}
            - {name: servers, containerPort: 7101}
            - {name: http, containerPort: 7201}
          # Checks only that the process responds, regardless of the other servers.
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: HTTPS}
            initialDelaySeconds: 20
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # A rolling update stops the next server only when this one is ready.
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /tls}
            - {name: rules, mountPath: /rules}
      volumes:
        - name: tls
          # Readable through fsGroup. A server rejects a world-readable private key.
          secret: {secretName: kv-tls, defaultMode: 0440}
        - name: rules
          # Not defined in this file, so that applying it never replaces your rules with a default.
          configMap: {name: kv-rules}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
