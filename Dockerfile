# Builds the image from source. `docker compose up` does this if the image does not exist yet.
#
#   docker build --pull -t brolga/brolga .
#
# --pull replaces a cached Go image, which may lack security fixes, with the latest patch release.
# GO_IMAGE can be any image with Go, and BASE any Debian-based image. Set GOPROXY and GOSUMDB to
# use a module mirror, and BROLGA_VERSION and BROLGA_COMMIT to override what `brolga version`
# reports. The file avoids cache mounts so that it also builds without BuildKit.
ARG GO_VERSION=1.27
ARG GO_IMAGE=golang:${GO_VERSION}-alpine
ARG BASE=debian:bookworm-slim

FROM ${GO_IMAGE} AS build
LABEL org.opencontainers.image.title=brolga
ARG GOPROXY
ARG GOSUMDB
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY cmd cmd
COPY internal internal
COPY docs docs
COPY scripts/go-env.sh scripts/version.sh scripts/
# The commit is read from Git's references. go.mod keeps the instruction valid if the context has none.
COPY go.mod .git* .git/
ARG BROLGA_VERSION
ARG BROLGA_COMMIT
RUN . scripts/go-env.sh && GOGC=400 go build -v -buildvcs=false -ldflags "-s -w $(scripts/version.sh ldflags)" -o /brolga ./cmd/brolga

FROM ${BASE}
LABEL org.opencontainers.image.title=brolga org.opencontainers.image.licenses=Apache-2.0
# Hosted object stores need the public certificate authorities, and the health checks of Compose files run curl or wget.
RUN if ! { [ -s /etc/ssl/certs/ca-certificates.crt ] && command -v curl && command -v wget; }; then \
      apt-get update && apt-get install -y --no-install-recommends ca-certificates curl wget && apt-get clean && rm -rf /var/lib/apt/lists/*; \
    fi
COPY --from=build /brolga /usr/bin/brolga
COPY deploy/image/install.sh /tmp/install.sh
RUN /tmp/install.sh && rm /tmp/install.sh

ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/kafka/bin KAFKA_HOME=/opt/kafka
# A container starts over when its volume is deleted, so nothing remembers that the volume was formatted.
ENV BROLGA_STATE_DIR=none
USER appuser
WORKDIR /home/appuser
VOLUME ["/var/lib/kafka/data", "/etc/kafka/secrets"]
EXPOSE 9092 8080 8081 8082 9404
STOPSIGNAL SIGTERM
# Once the node is healthy, each check keeps watching it for a minute. Docker then starts one process
# per minute instead of thirty, but still detects readiness within two seconds of startup.
HEALTHCHECK --interval=2s --timeout=75s --start-period=10s --retries=5 CMD ["/usr/bin/brolga", "health", "--watch", "1m"]
CMD ["/etc/confluent/docker/run"]
