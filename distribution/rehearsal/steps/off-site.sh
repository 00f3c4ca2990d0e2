# shellcheck shell=bash source-path=SCRIPTDIR/..
#
# Follows docs/off-site-backup.md with one server, and with SeaweedFS as the S3 server.

source "${0%/*}/../common.sh"
ln -s /tools/off-site/bin/{rclone,weed} /usr/local/bin
export RCLONE_CONFIG=/etc/ratis-kv/rclone.conf
export S3_ENDPOINT=http://127.0.0.1:28333 S3_ACCESS_KEY=rehearsal S3_SECRET_KEY=rehearsal-secret BUCKET=backups PASSPHRASE=rehearsal
directory=/var/lib/ratis-kv-backup

copy() { systemctl start ratis-kv-off-site; }
objects() { rclone lsf --recursive --files-only --format psh "s3:$BUCKET" | sort; }
start_backup() { daemon backup --uid=ratis-kv kv backup --continuous $directory --keep "$1" --endpoints 127.0.0.1:7001; }
is_saved() { kv export "$1" --backup $directory | grep -c "$1"; }

jq -n '{identities: [{name: "backup", actions: ["Admin", "Read", "Write", "List"],
  credentials: [{accessKey: env.S3_ACCESS_KEY, secretKey: env.S3_SECRET_KEY}]}]}' > s3.json
mkdir s3
daemon s3 weed server -dir=s3 -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 \
  -volume.max=32 -s3 -s3.port=28333 -s3.config=s3.json
apt-get install -y "$packages"/*.deb
systemctl start ratis-kv
install -d -o ratis-kv $directory
start_backup 10s
daemon load sh -c 'seq 100000 | while sleep 0.05; do sed -u 1q; done | kv append numbers --lines'
eventually curl -s -o /dev/null $S3_ENDPOINT
eventually compgen -G "$directory/backup-*"
for n in 1 2 3; do follow off-site-backup 'Setting it up' "$n"; done

: 'The timer makes a copy. Further copies succeed while the backup writes and prunes.'
eventually prints backup- rclone lsf --recursive off-site:
systemctl stop ratis-kv-off-site.timer
name=$(cat $directory/off-site-name)
first=$(rclone lsf --include 'backup-*' "off-site:$name" | sed -n 1p)
while [[ -e $directory/$first ]]; do
  copy
  sleep 2
done
copy

: 'A pruned file stays in the bucket until it is old. All other files stay regardless of their age.'
systemctl stop backup
prints "$first" rclone lsf "off-site:$name"
KEEP=1ms ratis-kv-off-site
rclone cryptcheck --include '{backup,log}-*' $directory "off-site:$name"
start_backup 7d
kv put before-interruption yes
eventually is_saved before-interruption
copy

: 'A copy that is killed while it replaces the newest log file changes nothing.'
objects > before
head -c 300000 /dev/urandom | base64 -w 0 | kv put large -
eventually is_saved large
daemon slow-copy env RCLONE_BWLIMIT=16k RCLONE_STATS=1s RCLONE_VERBOSE=1 ratis-kv-off-site
eventually prints 'log-[0-9]+: *[1-9][0-9]?%' journalctl -u slow-copy
systemctl kill --signal=KILL slow-copy
objects | diff before -

: 'The server is destroyed after a last copy under load.'
kv get numbers | grep . > acknowledged
kv put last-words goodbye
eventually is_saved last-words
copy
systemctl kill --signal=KILL load backup ratis-kv
systemctl stop ratis-kv
rm -r /var/lib/ratis-kv/*

: 'Truncated or replaced files, an emptied directory and the backup of another cluster do not harm the copy.'
objects > before
truncate --size=10 $directory/{backup,log}-*
fails 'does not continue' ratis-kv-off-site
truncate --size=20M $directory/{backup,log}-*
fails 'does not continue' ratis-kv-off-site
rm $directory/*
KEEP=1ms fails 'no full backup' ratis-kv-off-site
objects | diff before -
systemctl start ratis-kv
start_backup 7d
eventually compgen -G "$directory/backup-*"
KEEP=1ms ratis-kv-off-site
prints '^$' comm -23 before <(objects)
systemctl stop backup ratis-kv
rm -r $directory

: 'The bucket has only encrypted names and contents.'
fails '^0$' grep -cE 'backup-|log-' before
while IFS=';' read -r object _; do prints '^RCLONE$' rclone cat --head 6 "s3:$BUCKET/$object"; done < before

: 'The bucket and the secrets are enough for a restore.'
rm $RCLONE_CONFIG
follow off-site-backup 'Setting it up'
follow off-site-backup 'Restoring from the bucket'
NAME=$name follow off-site-backup 'Restoring from the bucket' 2
follow debian-package 'Restoring a backup' 3
prints '^goodbye$' kv get last-words --timeout 2m
kv get numbers | grep . > recovered
seq "$(wc -l < recovered)" | cmp - recovered
(($(wc -l < recovered) >= $(wc -l < acknowledged)))
passed
