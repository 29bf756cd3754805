#!/usr/bin/env bash
# Sets up a Docker engine and the brolga image for the tests in test/packaging/docker.
#
#   scripts/docker.sh install  install Debian's Docker engine, Compose and debootstrap if missing
#   scripts/docker.sh compose  install the Compose v2 plugin from conda-forge if missing
#   scripts/docker.sh engine   start an engine if none is running (requires root)
#   scripts/docker.sh start    start an engine if none is running (requires root), and build
#                              brolga/brolga (or $IMAGE) from bin/brolga
#   scripts/docker.sh up       install, then start
#   scripts/docker.sh bases    print the build arguments for Dockerfile, one per line; base images
#                              that cannot be pulled are built from Debian and the local Go
#   scripts/docker.sh systemd  start an engine, and build brolga/systemd, in which test/packaging/release installs packages
#   scripts/docker.sh down     stop the engine if this script started it; tests never do, because others may be using it
set -euo pipefail
cd "$(dirname "$0")/.."

state=${TMPDIR:-/tmp}/brolga-docker
base=debian:bookworm-slim

apt_install() { # packages…
  local sudo=()
  [ "$(id -u)" = 0 ] || sudo=(sudo)
  if ! { "${sudo[@]}" apt-get update &&
    "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@"; } >>"$state/apt.log" 2>&1; then
    echo "failed to install $*: $(tail -n 1 "$state/apt.log")" >&2
    return 1
  fi
}

install() {
  mkdir -p "$state"
  if ! docker info >/dev/null 2>&1; then
    command -v dockerd >/dev/null || apt_install docker.io iptables
    command -v debootstrap >/dev/null || apt_install debootstrap
  fi
  docker compose version >/dev/null 2>&1 || command -v docker-compose >/dev/null || apt_install docker-compose
}

# Debian 12 packages only Compose v1, which rejects files with a top-level project name.
compose() {
  docker compose version >/dev/null 2>&1 && return
  command -v micromamba >/dev/null || { echo "Compose v2 is missing; install the Docker Compose plugin" >&2; return 1; }
  local plugins=${DOCKER_CONFIG:-$HOME/.docker}/cli-plugins
  micromamba create --quiet --yes --prefix "$state/compose" --channel conda-forge docker-compose=2
  mkdir -p "$plugins"
  cp "$state/compose/bin/docker-compose" "$plugins/"
  rm -rf "$state/compose"
}

need() { # command
  command -v "$1" >/dev/null || { echo "$1 is not installed; run make deps" >&2; return 1; }
}

engine() {
  docker info >/dev/null 2>&1 && return
  if [ "$(id -u)" != 0 ]; then
    echo "no Docker engine is running, and starting one requires root" >&2
    return 1
  fi
  need dockerd
  mkdir -p "$state"
  setsid dockerd >"$state/dockerd.log" 2>&1 </dev/null &
  echo $! >"$state/dockerd.pid"
  for _ in $(seq 100); do
    docker info >/dev/null 2>&1 && return
    sleep 0.2
  done
  echo "dockerd failed to start: $(tail -n 1 "$state/dockerd.log")" >&2
  return 1
}

# mirror prints the URL of the configured APT mirror.
mirror() {
  cat /etc/apt/sources.list /etc/apt/sources.list.d/*.sources /etc/apt/sources.list.d/*.list 2>/dev/null |
    sed -n -e 's/^URIs: *\([^ ]*\).*/\1/p' -e 's/^deb \(\[[^]]*\] \)\{0,1\}\([^ ]*\).*/\2/p' | head -n 1
}

base_image() {
  docker image inspect "$base" >/dev/null 2>&1 && return
  timeout 60 docker pull -q "$base" >/dev/null 2>&1 && return
  base=brolga/base:bookworm
  # A build on this base needs no network, because it has the packages that the Dockerfiles would install.
  docker run --rm --pull never --network none "$base" dpkg -s ca-certificates curl wget >/dev/null 2>&1 && return
  need debootstrap
  rm -rf "$state/base"
  debootstrap --variant=minbase --include=ca-certificates,curl,wget bookworm "$state/base" "$(mirror)" >"$state/debootstrap.log" 2>&1
  rm -rf "$state"/base/var/cache/apt/archives/*.deb "$state"/base/var/lib/apt/lists/*
  tar -C "$state/base" -c . | docker import - "$base" >/dev/null
  rm -rf "$state/base"
}

# compiled lists the Go build cache files for brolga's packages. Copying them into the image
# avoids recompiling everything in the container. A cache entry has the format
# "v1 action output size time" (cmd/go/internal/cache).
compiled() {
  . scripts/go-env.sh
  go list -deps -export -f '{{.Export}}' ./cmd/brolga | sed 's,.*/\(.*\)-d$,\1,' >"$state/outputs"
  find "$(go env GOCACHE)" -name '*-a' -exec cat {} + | awk '
    NR == FNR { wanted[$1]; next }
    $3 in wanted { print substr($2, 1, 2) "/" $2 "-a"; print substr($3, 1, 2) "/" $3 "-d" }' "$state/outputs" - | sort -u
}

# go_image pulls the official Go image, or builds an equivalent from the base image, the local
# Go installation and the local CA certificates.
go_image() {
  local version root
  version=$(sed -n 's/^ARG GO_VERSION=//p' Dockerfile)
  go_image=golang:$version-alpine
  docker image inspect "$go_image" >/dev/null 2>&1 && return
  timeout 60 docker pull -q "$go_image" >/dev/null 2>&1 && return
  go_image=brolga/golang:$(go env GOVERSION)
  docker image inspect "$go_image" >/dev/null 2>&1 && return
  root=$(go env GOROOT)
  rm -rf "$state/go"
  mkdir -p "$state/go"
  tar -C "$root" --transform 's,^\.,usr/local/go,' -cf "$state/go/go.tar" .
  compiled >"$state/compiled"
  tar -C "$(go env GOCACHE)" --transform 's,^,root/.cache/go-build/,' -rf "$state/go/go.tar" -T "$state/compiled"
  cp /etc/ssl/certs/ca-certificates.crt "$state/go/"
  cat >"$state/go/Dockerfile" <<EOF
FROM $base
ADD go.tar /
COPY ca-certificates.crt /etc/ssl/certs/
ENV GOPATH=/go GOTOOLCHAIN=local PATH=/go/bin:/usr/local/go/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
EOF
  build -t "$go_image" "$state/go"
  rm -rf "$state/go"
}

# build runs docker build with the legacy builder, which needs no plugin.
build() {
  DOCKER_BUILDKIT=0 docker build -q "$@" >"$state/build.log" 2>&1 || { cat "$state/build.log" >&2; return 1; }
}

bases() {
  mkdir -p "$state"
  base_image
  go_image
  printf '%s\n' "GO_IMAGE=$go_image" "BASE=$base" "GOPROXY=$(go env GOPROXY)" "GOSUMDB=$(go env GOSUMDB)"
}

image() {
  base_image
  tar -c Dockerfile.binary bin/brolga deploy/image |
    build -f Dockerfile.binary --build-arg "BASE=$base" -t "${IMAGE:-brolga/brolga}" -
  docker image prune --force --filter label=org.opencontainers.image.title=brolga >/dev/null # left by earlier builds
}

systemd_image() {
  mkdir -p "$state"
  engine
  docker image inspect brolga/systemd >/dev/null 2>&1 && return
  need debootstrap
  rm -rf "$state/systemd"
  debootstrap --variant=minbase --include=systemd,rpm,bash-completion,zsh bookworm "$state/systemd" "$(mirror)" >"$state/systemd.log" 2>&1
  rm -rf "$state"/systemd/var/cache/apt/archives/*.deb "$state"/systemd/var/lib/apt/lists/*
  tar -C "$state/systemd" -c . | docker import - brolga/systemd >/dev/null
  rm -rf "$state/systemd"
}

start() {
  mkdir -p "$state"
  engine
  image
}

down() {
  [ -f "$state/dockerd.pid" ] || return 0
  local pid
  pid=$(cat "$state/dockerd.pid")
  rm -f "$state/dockerd.pid"
  kill "$pid" 2>/dev/null || return 0
  for _ in $(seq 100); do
    kill -0 "$pid" 2>/dev/null || return 0
    sleep 0.2
  done
  kill -9 "$pid"
}

case ${1:-} in
  install) install ;;
  compose) compose ;;
  engine) engine ;;
  start) start ;;
  up) install; start ;;
  bases) bases ;;
  systemd) systemd_image ;;
  down) down ;;
  *) sed -n '2,13s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
