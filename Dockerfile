# The image for users: builds brolga from source. `docker compose up` does it when no
# image of that name is there yet.
#
#   docker build -t brolga/brolga .
#
# GO_IMAGE may be any image with Go, BASE another of Debian's kind, GOPROXY and GOSUMDB what
# `go env` says where modules come from elsewhere. Without BuildKit it builds too, so that
# there are no cache mounts.
ARG GO_VERSION=1.26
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
RUN CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o /brolga ./cmd/brolga

FROM ${BASE}
LABEL org.opencontainers.image.title=brolga org.opencontainers.image.licenses=Apache-2.0
COPY --from=build /brolga /usr/bin/brolga
COPY deploy/image/install.sh /tmp/install.sh
RUN /tmp/install.sh && rm /tmp/install.sh

ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/kafka/bin KAFKA_HOME=/opt/kafka
USER appuser
WORKDIR /home/appuser
VOLUME ["/var/lib/kafka/data", "/etc/kafka/secrets"]
EXPOSE 9092 8080 9404
STOPSIGNAL SIGTERM
# A check that follows a good one stays for a minute: the engine starts one process a minute, not
# thirty, and still hears within two seconds that the node is ready.
HEALTHCHECK --interval=2s --timeout=75s --start-period=10s --retries=5 CMD ["/usr/bin/brolga", "health", "--watch", "1m"]
CMD ["/etc/confluent/docker/run"]
