#!/usr/bin/env bash
# A second real S3 server on loopback: SeaweedFS from conda-forge. eval "$(seaweedfs.sh start)"; seaweedfs.sh stop
# It has the buckets "private", "open", which anybody may read, and "scratch", which anybody may also write.
. "$(dirname "$0")/lib.sh"
D=$(run_dir seaweedfs); shared_verb "$D" "${1:-}"
version=4.18
prefix=$REAL_CACHE/seaweedfs-$version
if [ ! -x "$prefix/bin/weed" ]; then
  command -v micromamba >/dev/null || die "cannot install SeaweedFS: micromamba is not on the PATH"
  say "installing SeaweedFS $version (once)"
  micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "seaweedfs=$version" >&2
fi
[ "$1" = install ] && exit 0
rm -rf "${D:?}/root"; mkdir -p "$D/root"
cat > "$D/users.json" <<X
{"identities": [
  {"name": "winnow", "credentials": [{"accessKey": "winnow", "secretKey": "winnowsecret"}], "actions": ["Admin"]},
  {"name": "anonymous", "actions": ["Read:open", "List:open", "Read:scratch", "List:scratch", "Write:scratch"]}]}
X
P=$(free_port)
ports=("-s3.port=$P" -s3.port.iceberg=0)
for port in {master,volume,filer}.port{,.grpc} s3.port.grpc; do ports+=("-$port=$(free_port)"); done
launch "$D" "$prefix/bin/weed" -logtostderr server -dir="$D/root" -ip=127.0.0.1 -ip.bind=127.0.0.1 "${ports[@]}" \
  -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=64 -volume.max=1000 -volume.minFreeSpace=0 -volume.preStopSeconds=0 \
  -filer.localSocket=filer.sock -s3 -s3.localSocket=s3.sock -s3.config="$D/users.json"
put() {
  curl -fsS --max-time 10 --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user winnow:winnowsecret \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X PUT --data "${2:-}" "http://127.0.0.1:$P/$1"
}
wait_for "$D" 90 put private
wait_for "$D" 30 put open
wait_for "$D" 30 put scratch
wait_for "$D" 60 put private/ready yes # The volumes are ready later than the buckets.
wait_for "$D" 60 put scratch/ready yes
cat > "$D/env" <<X
export AWS_ACCESS_KEY_ID=winnow
export AWS_SECRET_ACCESS_KEY=winnowsecret
export AWS_REGION=us-east-1
export AWS_ENDPOINT_URL=http://127.0.0.1:$P
export WINNOW_BACKSLASH_IS_SLASH=1
export WINNOW_S3_ENDPOINT=http://127.0.0.1:$P
X
cat "$D/env"
