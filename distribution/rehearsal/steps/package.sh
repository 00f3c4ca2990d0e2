# shellcheck shell=bash source-path=SCRIPTDIR/..
#
# Follows docs/debian-package.md with one server.

source "${0%/*}/../common.sh"
export KV_CONFIG=/scratch/admin.properties

# Sets up the installed package, and edits every file in /etc/ratis-kv.
set_up() {
  if [[ ! -d certificates ]]; then
    KV_CONFIG=/dev/null kv shell <<< $'certificate peer n1 localhost 127.0.0.1 192.0.2.1\ncertificate admin alice\ncertificate admin backup'
  fi
  echo '<!-- edited -->' >> /etc/ratis-kv/logback.xml
  for n in 1 2; do follow debian-package 'Setting up a server' "$n"; done
}

waits_for_init() {
  prints 'kv init --data /var/lib/ratis-kv' journalctl "_SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID ratis-kv)"
}

purge() {
  follow debian-package 'Removing the package'
  fails inactive systemctl is-active ratis-kv ratis-kv-backup
  [[ ! -e /usr/share/ratis-kv && ! -e /var/cache/ratis-kv && -d /var/lib/ratis-kv/raft ]]
  prints '^$' find /etc/ratis-kv -maxdepth 1 -type f ! -name 'backup.*' ! -name access-rules
  rm -r /etc/ratis-kv /var/lib/ratis-kv
}

printf '%s\n' endpoints=127.0.0.1:7001 tls-ca=certificates/ca.crt \
  tls-cert=certificates/admin-alice.crt tls-key=certificates/admin-alice.key > admin.properties

: 'An upgrade asks nothing, keeps the edited files, and leaves the server running.'
apt-get install -y /tools/previous-release/*.deb
set_up
kv put greeting hello --timeout 2m
find /etc/ratis-kv -type f -exec sha256sum {} + > edited
pid=$(systemctl show -P MainPID ratis-kv)
apt-get install -y --reinstall "$packages"/*.deb
sha256sum --check edited
prints "^$pid$" systemctl show -P MainPID ratis-kv
systemctl restart ratis-kv
prints '^hello$' kv get greeting --timeout 2m
purge

: 'A server with an address on a network waits for kv init, which works once. Without its data, it waits again.'
ip address add 192.0.2.1/32 dev lo
apt-get install -y "$packages"/*.deb
echo KV_SERVERS=n1=127.0.0.1:7001/192.0.2.1:7101 >> /etc/ratis-kv/server.env
set_up
eventually waits_for_init
follow debian-package 'Creating the cluster'
kv put greeting hello --timeout 2m
fails 'already exists' follow debian-package 'Creating the cluster'
systemctl stop ratis-kv
rm -r /var/lib/ratis-kv/*
systemctl start ratis-kv
eventually waits_for_init
purge

: 'A new installation starts nothing. RocksDB works within the restrictions of the unit.'
apt-get install -y "$packages"/*.deb
fails inactive systemctl is-active ratis-kv ratis-kv-backup
printf '%s\n' KV_ENGINE=rocksdb KV_HTTP=127.0.0.1:7201 >> /etc/ratis-kv/server.env
set_up
kv put greeting hello --timeout 2m

: 'The certificate for a browser opens the status page.'
eval "$(block security 'Certificates for browsers') -passout pass:secret"
curl -fsS -o page.html --cacert certificates/ca.crt --cert-type P12 --cert alice.p12:secret https://localhost:7201/

: 'A restore has what the backup had, and the backup continues in a new directory.'
follow debian-package 'Continuous backup'
eventually compgen -G '/var/lib/ratis-kv-backup/backup-*'
kv put greeting saved
eventually prints saved kv export greeting --backup /var/lib/ratis-kv-backup
systemctl stop ratis-kv-backup
prints success systemctl show -P Result ratis-kv-backup
kv put greeting lost
for n in 1 2 3 4; do follow debian-package 'Restoring a backup' "$n"; done
prints '^saved$' kv get greeting --timeout 2m
compgen -G '/var/lib/ratis-kv-old-*/raft'
kv put greeting continued
eventually prints continued kv export greeting --backup "$(cut -d = -f 2 /etc/ratis-kv/backup.env)"
prints saved kv export greeting --backup /var/lib/ratis-kv-backup

: 'A server without its access rules does not start.'
sed --in-place 's/^access-rules/#&/' /etc/ratis-kv/kv.properties
systemctl restart ratis-kv
eventually prints 'requires --access-rules' journalctl -u ratis-kv -n 10
sed --in-place 's/^#access-rules/access-rules/' /etc/ratis-kv/kv.properties

: 'A key that the service cannot read is reported as such.'
chown root /etc/ratis-kv/tls/server.key
systemctl restart ratis-kv
eventually prints 'server.key.*[Pp]ermission' journalctl -u ratis-kv -n 10

purge
passed
