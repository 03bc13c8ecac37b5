#!/usr/bin/env bash
# Microsoft's emulator of Azure Blob Storage on loopback, in memory. eval "$(azurite.sh start)"; azurite.sh stop
# It has the account devstoreaccount1, with the empty container $WINNOW_AZURE_CONTAINER.
# WINNOW_AZURITE_PEM: the absolute path of a certificate and its key. Azurite then serves HTTPS, and also accepts tokens.
. "$(dirname "$0")/lib.sh"
D=$(run_dir azurite); shared_verb "$D" "${1:-}"
prefix=$REAL_CACHE/azurite-$(sha256sum "$REAL_HERE/azurite/package-lock.json" | cut -c1-12)
if [ ! -f "$prefix/.done" ]; then
  say "installing Azurite (once)"
  cp -RT "$REAL_HERE/azurite" "$prefix"
  (cd "$prefix" && npm ci --no-audit --no-fund --loglevel=error --ignore-scripts --omit=optional >&2)
  touch "$prefix/.done"
fi
[ "$1" = install ] && exit 0

account=devstoreaccount1 container=scratch
key=Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw== # Azurite's published key
scheme=http tls=() trust=()
if [ -n "${WINNOW_AZURITE_PEM:-}" ]; then
  scheme=https
  tls=(--cert "$WINNOW_AZURITE_PEM" --key "$WINNOW_AZURITE_PEM" --oauth basic)
  trust=(--cacert "$WINNOW_AZURITE_PEM")
fi
P=$(free_port)
endpoint=$scheme://127.0.0.1:$P/$account
launch "$D" node "$prefix/node_modules/.bin/azurite-blob" --blobHost 127.0.0.1 --blobPort "$P" --inMemoryPersistence \
  --disableTelemetry --skipApiVersionCheck "${tls[@]}"
wait_for "$D" 90 tcp_open "$P"

# A Shared Key signature covers the method, eleven standard headers, the x-ms headers and the resource.
version=x-ms-version:2021-08-06
signature=$(printf 'PUT\n\n\n\n\n\n\n\n\n\n\n\n%s\n%s\nrestype:container' $version /$account/$account/$container |
  openssl dgst -sha256 -binary -mac HMAC -macopt "hexkey:$(base64 -d <<<$key | basenc --base16 -w0)" | base64)
wait_for "$D" 30 curl -fsS --noproxy '*' "${trust[@]}" -X PUT -H $version -H "Authorization: SharedKey $account:$signature" \
  "$endpoint/$container?restype=container"
cat > "$D/env" <<X
export AZURE_STORAGE_CONNECTION_STRING='DefaultEndpointsProtocol=$scheme;AccountName=$account;AccountKey=$key;BlobEndpoint=$endpoint'
export WINNOW_AZURE_CONTAINER=$container
X
cat "$D/env"
