# shellcheck shell=bash source-path=SCRIPTDIR/..
#
# Follows docs/kubernetes.md against a real API server. node.py stands in for the scheduler and the kubelet.

source "${0%/*}/../common.sh"
export PATH=/repository/distribution/rehearsal/kubernetes:$PATH:/tools/kubernetes/bin
ln -s /repository/distribution .

# Builds the image on this system instead of its base image, and mounts it at /scratch/image.
build_image() {
  local base
  export BUILDAH_ISOLATION=chroot TMPDIR=/scratch
  mount --mkdir -t tmpfs -o size=4G none /var/lib/containers
  base=$(buildah from scratch)
  cp -ax /tools/debian/. "$(buildah mount "$base")"
  buildah config --env PATH=/usr/local/bin:/usr/bin "$base"
  buildah commit --quiet --rm "$base" base
  # By default, Buildah asks for more open files and processes than the container may have.
  buildah build --pull-never --ulimit "nofile=$(ulimit -Hn)" --ulimit "nproc=$(ulimit -Hu)" --from localhost/base \
    -f distribution/kv-dist/Containerfile -t ratis-kv /repository
  buildah inspect --type image ratis-kv | jq .OCIv1.config > image.json
  mount --mkdir --bind "$(buildah mount "$(buildah from --pull-never localhost/ratis-kv)")" image
  cp -a image/opt/. /opt
  ln -s /opt/ratis-kv-*/bin/kv /usr/local/bin
}

start_control_plane() {
  openssl genrsa -out accounts.key
  echo rehearsal,admin,1,system:masters > tokens
  daemon etcd etcd --listen-client-urls http://127.0.0.1:28379 --advertise-client-urls http://127.0.0.1:28379
  daemon api kube-apiserver --etcd-servers http://127.0.0.1:28379 --bind-address 127.0.0.1 --advertise-address 127.0.0.1 \
    --secure-port 28443 --endpoint-reconciler-type none --cert-dir api --token-auth-file tokens --authorization-mode RBAC \
    --service-account-{key,signing-key}-file=accounts.key --service-account-issuer rehearsal
  kubectl config set-cluster local --server https://127.0.0.1:28443 --certificate-authority /scratch/api/apiserver.crt
  kubectl config set-credentials admin --token rehearsal
  kubectl config set-context local --cluster local --user admin
  kubectl config use-context local
  eventually kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
  daemon controllers kube-controller-manager --kubeconfig ~/.kube/config --secure-port 0 --leader-elect=false \
    --controllers statefulset,serviceaccount,garbagecollector,pvc-protection
  daemon node node.py
  eventually fails 'violates PodSecurity' kubectl run unrestricted --image ratis-kv --dry-run=server
}

admin() { kubectl exec kv-backup-0 -- kv "$@"; }
holds() { curl -fsS 127.0.0.1:28090/api/v1/query --data-urlencode "query=$1" | jq -e '.data.result != []'; }
restore() { follow kubernetes 'Restoring a backup' "$1"; }
checksums() { (cd "$1" && find . -type f -exec sha256sum {} + | sort); }

build_image
start_control_plane

: 'The servers and the backup run under the restricted level.'
follow kubernetes 'Deploying to Kubernetes'
fails 'already exists' kubectl exec kv-0 -- kv init
follow kubernetes 'Continuous backup'
follow kubernetes 'Running admin commands'
admin put greeting saved
eventually prints saved admin export greeting --backup /backups/kv

: 'Prometheus discovers the pods, and scrapes them under TLS.'
kv certificate monitor prometheus
cp distribution/monitoring/alerts.yml certificates
{
  echo 'global: {scrape_interval: 3s, evaluation_interval: 3s}'
  block kubernetes Monitoring | sed 's|role: pod,|& kubeconfig_file: /root/.kube/config,|'
} > certificates/prometheus.yml
daemon prometheus prometheus --config.file certificates/prometheus.yml --web.listen-address 127.0.0.1:28090
eventually holds 'sum(ratiskv_ready) == 3 and count(up) == 3 unless on () ALERTS{alertname=~".*Missing"}'

: 'The restore does not touch running servers.'
for n in 2 3; do fails 'not idle' bash -c "$(block kubernetes 'Restoring a backup' $n)"; done

: 'A missing pod is noticed. Without a quorum, a port forward still reaches the data.'
kubectl scale statefulset kv --replicas 2
eventually holds 'ALERTS{alertname="RatisKvMemberMissing"}'
kubectl scale statefulset kv --replicas 1
kubectl wait --for delete pod/kv-1 --timeout 2m
follow kubernetes 'Reaching the data without a quorum'
prints saved kv export greeting --backup rescued

: 'A missing cluster is noticed. A restore fills two new volumes, and keeps the old data on the third.'
kubectl delete statefulset kv --cascade=foreground
kubectl delete pvc data-kv-1 data-kv-2
eventually holds 'ALERTS{alertname="RatisKvClusterMissing"}'
volume=volumes/$(kubectl get pvc data-kv-0 -o 'jsonpath={.metadata.uid}')
checksums "$volume/kv-0" > old-data
restore 1
restore 2
fails 'empty directory' restore 2
restore 3
: 'The copy can be repeated.'
restore 3
: 'The start can be repeated after an interruption.'
kubectl delete statefulset kv-backup --cascade=foreground
restore 4
checksums "$volume/kv-0.~1~" | diff old-data -
prints '^saved$' admin get greeting
admin put greeting continued
eventually prints continued admin export greeting --backup /backups/kv
prints saved admin export greeting --backup /backups/kv.~1~
eventually holds 'sum(ratiskv_ready) == 3 unless on () ALERTS{alertname=~".*Missing"}'
: 'No server had to rejoin, which would have changed its id.'
[[ $(admin member list | grep -c '^kv-[012]=') == 3 ]]
passed
