#!/usr/bin/env bash
# Installs the test dependencies other than Go. test/tiers.txt lists the groups that each part of the tests needs.
# Dependencies that are already up to date are skipped.
#
#   scripts/deps.sh            everything that make ci needs
#   scripts/deps.sh GROUP…     only these groups
#
#   console   build and lint tools for the console, in internal/service/console/ui/node_modules
#   lint      console; golangci-lint, actionlint and ShellCheck in bin/tools; Ruff and mypy in tools/lint; needs micromamba
#   site      the generator of the documentation site, in tools/site
#   kafka     Kafka's broker, tools, clients, Streams and Connect, and Apache Avro, in test/e2e/compat/java/target
#   python    confluent-kafka, pytest and Testcontainers in test/e2e/compat/python/venv
#   junit     the Maven plugins and dependencies of examples/junit
#   clients   kafka, python, junit, kcat, kafkajs, Confluent's JavaScript serializers, kafka-go and sarama
#   browser   Chromium; Playwright, axe and an OpenID Connect provider in test/e2e/console/browser/node_modules
#   network   nft and ip, for network faults
#   docker    a Docker engine and Compose
#   s3        MinIO in bin/tools/s3; needs micromamba
#   azure     Azurite in test/framework/azurite/node_modules
#   compose   Compose v2, for the tutorial; SeaweedFS in bin/tools/seaweedfs
#   brokers   Kafka 2.4, 3.3 and 3.9, for test/e2e/takeover and test/e2e/mirror; a tiered storage plug-in for Kafka
#   versions  the client releases in test/e2e/compat/releases.txt; needs micromamba
#   release   docker, python, junit, console and kafkajs; GoReleaser in bin/tools; qemu-user
#   spring    the Maven plugins and dependencies of examples/spring-boot
#   apps      Spring Kafka, MirrorMaker 2 and Flink in test/e2e/apps/java/target
#   connectors  Quix Streams in test/e2e/apps/python/venv
#   readers   pyiceberg and DuckDB in test/e2e/tables/python/venv
#   spark     Spark and Iceberg's REST catalog in test/e2e/tables/java/target
#   debezium  Debezium in test/e2e/tables/java/target; PostgreSQL in bin/tools/postgresql; needs micromamba
#   registry  an OCI registry in bin/tools/registry
#   prometheus  Prometheus and promtool in bin/tools/prometheus
#   spin      the Spin model checker and a C compiler
#   helm      prometheus; Helm and kubectl in bin/tools/helm; needs micromamba
#   kubernetes  helm and network; kind, Kubernetes' servers, containerd and BusyBox in bin/tools/kubernetes
#
# Missing system programs are installed from Debian's packages, which needs root or sudo.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
cd "$root/test/e2e/compat"
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" # the runs are too short for the optimizing compiler to pay

# program COMMAND PACKAGE…: installs the packages unless the command exists.
program() { command -v "$1" >/dev/null || packages "$@"; }

# packages WHAT PACKAGE…: installs the packages that provide WHAT.
packages() {
  local command=$1 sudo=()
  shift
  [ "$(id -u)" = 0 ] || sudo=(sudo)
  echo "deps: installing $*"
  if ! { "${sudo[@]}" apt-get update -qq &&
    "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y "$@"; } >/dev/null; then
    echo "deps: failed to install $command; install it manually (Debian packages: $*)" >&2
    exit 1
  fi
}

# once STAMP DIGEST COMMAND…: runs a command unless it has succeeded with the same digest.
once() {
  local stamp=$1 digest=$2
  shift 2
  [ -f "$stamp" ] && [ "$(cat "$stamp")" = "$digest" ] && return
  rm -f "$stamp"
  echo "deps: $*"
  "$@"
  mkdir -p "$(dirname "$stamp")"
  printf %s "$digest" >"$stamp"
}

digest() { cat "$@" | sha256sum | cut -d' ' -f1; }

# jars DIRECTORY PROFILE downloads the jars for a profile in DIRECTORY/pom.xml.
jars() {
  rm -rf "$1/target/$2"
  (cd "$1" && mvn -q -B -Dstyle.color=never -P "$2" dependency:copy-dependencies -DincludeScope=runtime "-DoutputDirectory=target/$2")
}

# The test programs that run on each profile's jars.
declare -A programs=(
  [broker]="java/src/Driver.java java/src/AdminDriver.java java/src/SchemaStore.java java/src/AuthOracle.java java/src/ShareWorker.java java/src/TelemetryPlugin.java"
  [broker-2.4]=""
  [broker-3.3]=""
  [broker-3.9]=""
  [tiered]=""
  [tools]=""
  [connect]=""
  [streams]="java/src/WordCount.java ../apps/java/src/Ledger.java"
  [old]="java/src/Driver.java java/src/AdminDriver.java"
  [testcontainers]="java/src/Containers.java"
  [avro]="java/src/AvroOracle.java"
  [flink]="../apps/java/src/Copier.java"
  [mirror]=""
  [spark]="../tables/java/src/SparkReader.java"
  [catalog]="../tables/java/src/Catalog.java"
  [debezium]=""
  [spring]="../apps/java/src/Relay.java"
)

classes() { # directory profile source…
  local dir=$1 profile=$2
  shift 2
  rm -rf "$dir/target/driver-$profile"
  javac -nowarn -Xlint:none -cp "$dir/target/$profile/*" -d "$dir/target/driver-$profile" "$@"
}

profiles() { # directory profile…
  local dir=$1 profile sources
  shift
  program mvn maven
  program javac default-jdk-headless
  for profile in "$@"; do
    once "$dir/target/$profile.stamp" "$(digest "$dir/pom.xml")" jars "$dir" "$profile"
    read -ra sources <<<"${programs[$profile]}"
    [ ${#sources[@]} -gt 0 ] || continue
    once "$dir/target/driver-$profile.stamp" "$(digest "$dir/pom.xml" "${sources[@]}")" classes "$dir" "$profile" "${sources[@]}"
  done
}

node_modules() { # directory
  if ! node -e 'process.exit(parseInt(process.versions.node) < 20 ? 1 : 0)' 2>/dev/null; then
    echo "deps: install Node.js 20.19 or later with npm; Debian 12's is too old" >&2
    exit 1
  fi
  once "$1/node_modules/.stamp" "$(digest "$1/package-lock.json")" npm --prefix "$1" ci --loglevel error --ignore-scripts --no-audit --no-fund
}

venv() { # directory
  python3 -m venv "$1/venv"
  "$1/venv/bin/pip" install -q --disable-pip-version-check -r "$1/requirements.txt"
}

python_packages() { # directory
  python3 -c 'import ensurepip' 2>/dev/null || packages "Python's venv" python3 python3-venv
  once "$1/venv/.stamp" "$(digest "$1/requirements.txt")" venv "$1"
}

install_site() {
  python_packages ../../../tools/site
  node_modules ../../../tools/site
}

install_console() { node_modules ../../../internal/service/console/ui; }

install_lint() {
  local tool
  . "$root/scripts/go-env.sh" # not at the top, because most groups need no Go
  for tool in golangci-lint actionlint; do
    GOGC=400 GOBIN=$root/bin/tools go -C "$root/tools/$tool" install -buildvcs=false tool
  done
  conda_tool shellcheck shellcheck=0.11.0
  python_packages ../../../tools/lint
  install_console
}

install_kafka() { profiles java broker tools connect streams old avro testcontainers; }

install_brokers() { profiles java broker-2.4 broker-3.3 broker-3.9 tiered; }

install_python() { python_packages python; }

# Maven downloads its JUnit provider only when it runs tests, so this runs an empty test with the example's POM and an empty jar.
maven_example() { # directory in examples
  local dir=java/target/$1
  rm -rf "$dir"
  mkdir -p "$dir/src/test/java" "$dir/src/main/java"
  cp "$root/examples/$1/pom.xml" "$dir"
  echo 'class Empty {}' >"$dir/src/main/java/Empty.java"
  echo 'class EmptyTest { @org.junit.jupiter.api.Test void empty() {} }' >"$dir/src/test/java/EmptyTest.java"
  jar cf "$dir/brolga.jar" -C "$dir" pom.xml
  mvn -q -B -Dstyle.color=never -f "$dir/pom.xml" test
}

example() { # directory in examples
  program mvn maven
  program javac default-jdk-headless
  once "java/target/$1.stamp" "$(digest "$root/examples/$1/pom.xml")" maven_example "$1"
}

install_junit() { example junit; }

install_spring() { example spring-boot; }

install_clients() {
  install_kafka
  install_python
  install_junit
  program kcat kcat
  node_modules kafkajs
  node_modules schemaregistry
  . "$root/scripts/go-env.sh"
  once golang/target/driver.stamp "$(digest golang/driver.sum golang/*.go)" \
    go build -modfile golang/driver.mod -o golang/target/driver golang/{main,kafkago,sarama,sarama_relay}.go
  once golang/target/driver-old.stamp "$(digest golang/driver-old.sum golang/*.go)" \
    go build -modfile golang/driver-old.mod -o golang/target/driver-old golang/{main,kafkago,sarama}.go
}

install_browser() {
  program chromium chromium
  node_modules ../console/browser
}

install_network() {
  program ip iproute2
  program nft nftables
}

install_spin() {
  program spin spin
  program gcc gcc
}

install_docker() { "$root/scripts/docker.sh" install; }

conda_packages() { # directory package…
  local dir=$1
  shift
  command -v micromamba >/dev/null || { echo "deps: install micromamba, which provides $*" >&2; exit 1; }
  rm -rf "$dir"
  micromamba create --quiet --yes --prefix "$dir" --override-channels --channel conda-forge "$@"
}

conda_tool() { once "$root/bin/tools/$1/.stamp" "$2" conda_packages "$root/bin/tools/$1" "$2"; } # directory package

install_s3() { conda_tool s3 minio-server=2025.01.20; }

install_azure() { node_modules ../../framework/azurite; }

java_release() { # version source…
  local version=$1
  shift
  rm -rf "java/target/java-$version"
  mvn -q -B -Dstyle.color=never -f java/pom.xml -P old "-Dold.version=$version" dependency:copy-dependencies -DincludeScope=runtime \
    "-DoutputDirectory=target/java-$version"
  classes java "java-$version" "$@"
}

# The binding's wheels contain the librdkafka of the same version. The older ones do not exist for recent versions of Python.
install_versions() {
  local family version sources
  program mvn maven
  program javac default-jdk-headless
  conda_tool python python=3.11
  read -ra sources <<<"${programs[old]}"
  while read -r -u 3 family version; do
    if [ "$family" = java ]; then
      once "java/target/java-$version.stamp" "$(digest java/pom.xml "${sources[@]}")" java_release "$version" "${sources[@]}"
    else
      once "python/target/$version.stamp" "$version" "$root/bin/tools/python/bin/python" -m pip install -q --disable-pip-version-check \
        --only-binary :all: --upgrade --target "python/target/$version" "confluent-kafka==$version"
    fi
  done 3<releases.txt
}

install_compose() {
  "$root/scripts/docker.sh" compose
  conda_tool seaweedfs seaweedfs=4.18
}

install_release() {
  "$root/scripts/goreleaser.sh" install
  program debootstrap debootstrap
  program logrotate logrotate
  program qemu-aarch64 --no-install-recommends qemu-user # the recommended package registers binfmt handlers
  install_python
  install_console
  install_junit
  node_modules kafkajs
  install_docker
}

install_apps() { profiles ../apps/java spring mirror flink; }

install_connectors() { python_packages ../apps/python; }

install_readers() { python_packages ../tables/python; }

install_spark() { profiles ../tables/java spark catalog; }

install_debezium() {
  profiles ../tables/java debezium
  conda_tool postgresql postgresql=17
}

# unpack DIRECTORY PACKAGE… extracts Debian packages to DIRECTORY/debian. Installing them would start servers.
unpack() {
  local dir=$1 deb
  shift
  (cd "$dir" && { apt-get download -qq "$@" 2>/dev/null || { apt-get update -qq && apt-get download -qq "$@"; }; })
  for deb in "$dir"/*.deb; do dpkg-deb -x "$deb" "$dir/debian"; done
  rm "$dir"/*.deb
}

registry_server() { # directory
  local dir=$1
  rm -rf "$dir"
  mkdir -p "$dir"
  unpack "$dir" docker-registry
  mv "$dir/debian/usr/bin/docker-registry" "$dir/"
  rm -rf "$dir/debian"
}

install_registry() { once "$root/bin/tools/registry/.stamp" debian registry_server "$root/bin/tools/registry"; }

# Debian's prometheus package is unpacked instead of installed, because installing it starts a server.
prometheus_tools() { # directory
  local dir=$1 deb
  rm -rf "$dir"
  mkdir -p "$dir"
  if command -v prometheus >/dev/null && command -v promtool >/dev/null; then
    ln -s "$(command -v prometheus)" "$(command -v promtool)" "$dir/"
    return
  fi
  (cd "$dir" && { apt-get download -qq prometheus promtool 2>/dev/null || apt-get download -qq prometheus; })
  for deb in "$dir"/*.deb; do dpkg-deb -x "$deb" "$dir/debian"; done
  mv "$dir"/debian/usr/bin/prom{etheus,tool} "$dir/"
  rm -rf "$dir/debian" "$dir"/*.deb
}

install_prometheus() { once "$root/bin/tools/prometheus/.stamp" debian prometheus_tools "$root/bin/tools/prometheus"; }

install_helm() {
  local dir=$root/bin/tools/helm versions=(kubernetes-helm=4.2 kubernetes-client=1.34)
  once "$dir/.stamp" "${versions[*]}" conda_packages "$dir" "${versions[@]}"
  install_prometheus
  ln -sf ../../prometheus/promtool "$dir/bin/"
}

kubernetes_tools() { # directory package…
  local dir=$1
  conda_packages "$@"
  unpack "$dir" containerd runc containernetworking-plugins busybox-static
  find "$dir/debian" -type f -regex '.*/s?bin/[^/]*' -exec mv -t "$dir/bin" {} +
}

install_kubernetes() {
  local dir=$root/bin/tools/kubernetes versions=(kubernetes-kind=0.30 kubernetes-server=1.34 etcd=3.4 coredns=1)
  install_network
  install_helm
  program openssl openssl
  once "$dir/.stamp" "${versions[*]}" kubernetes_tools "$dir" "${versions[@]}"
}

[ $# -gt 0 ] || set -- lint site clients browser network s3
for group in "$@"; do
  if ! declare -F "install_$group" >/dev/null; then
    echo "deps: unknown group $group; the groups are listed in scripts/deps.sh" >&2
    exit 2
  fi
  "install_$group"
done
