#!/usr/bin/env bash
# Prints the licenses and notices of everything that is compiled into the binary: the Go standard library, Go modules, the
# console's npm packages, and third-party files in internal/. Fails if a component has no license file.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh
export LC_ALL=C

license_files() { # directory [find options]
  find "$@" -type f \( -iname 'licen[cs]e*' -o -iname 'unlicense*' -o -iname 'copying*' -o -iname 'notice*' -o -iname 'patents*' \
    -o -name 'OFL.txt' \) ! -name '*.go' ! -path '*/testdata/*' -print | sort
}

component() { # name, directory, license files on standard input
  local file found=
  while read -r file; do
    found=yes
    printf '\n%s\n%s (%s)\n%s\n\n' "$rule" "$1" "${file#"$2"/}" "$rule"
    cat "$file"
  done
  [ -n "$found" ] || { echo "licenses: $1 has no license file in $2" >&2; exit 1; }
}

rule=$(printf '=%.0s' {1..80})
cat <<'END'
brolga includes the following third-party software.

Its protocol types are generated from the message definitions of Apache Kafka, Copyright The Apache Software Foundation,
which are licensed under the Apache License 2.0 (see LICENSE).
END

goroot=$(go env GOROOT)
# Some distributions install the license next to GOROOT.
license_files "$goroot/" "$goroot/.." -maxdepth 1 | component "Go $(go env GOVERSION)" "$goroot"

modules=$(for os in linux darwin; do
  GOOS=$os go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/brolga || exit
done | sort -u)
while read -r path version dir; do
  license_files "$dir" | component "$path $version" "$dir"
done <<<"$modules"

ui=internal/service/console/ui
if [ ! -d $ui/node_modules ]; then
  ui=$(mktemp -d)
  trap 'rm -rf "$ui"' EXIT
  cp internal/service/console/ui/package{,-lock}.json "$ui"
  npm --prefix "$ui" ci --omit dev --ignore-scripts --loglevel error --no-audit --no-fund >&2
fi
packages=$(node -p 'Object.entries(JSON.parse(fs.readFileSync(process.argv[1])).packages)
  .filter(([path, p]) => path && !p.dev).map(([path, p]) => `${path} ${p.version} ${p.license}`).join("\n")' "$ui/package-lock.json")
while read -r path version license; do
  if [ "$license" = Unlicense ]; then
    printf '\n%s\n%s\n%s\n\nDedicated to the public domain under the Unlicense.\n' "$rule" "${path##*node_modules/} $version" "$rule"
    continue
  fi
  license_files "$ui/$path/" -maxdepth 1 | component "${path##*node_modules/} $version" "$ui/$path"
done <<<"$packages"

license_files internal -name node_modules -prune -o | component "Files in brolga's source tree" .
