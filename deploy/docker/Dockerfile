# The image of a Honua node. It contains little more than one static program,
# and runs it as an unprivileged user.
#
#   docker build -f deploy/docker/Dockerfile -t honua-gitops:local .
FROM golang:1.27-bookworm AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION
ARG COMMIT=unknown
ARG DATE=unknown
RUN deploy/docker/rootfs.sh /rootfs

FROM scratch
COPY --from=build --chown=65532:65532 /rootfs/ /
USER 65532:65532
ENV HOME=/var/honua
WORKDIR /var/honua
# gRPC, replication, gossip (TCP and UDP), HTTP.
EXPOSE 7700 7701 7702 7702/udp 5000
VOLUME ["/var/honua"]
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 CMD ["/usr/local/bin/honua", "health", "ready"]
ENTRYPOINT ["/usr/local/bin/honua"]
CMD ["server", "--config", "/etc/honua/appsettings.Production.json"]
