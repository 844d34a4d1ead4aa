# The static binary and root certificates, for any user and a read-only root.
# "docker build ." compiles the source. "make image" builds the stage prebuilt from the files in bin/image.
ARG GO_IMAGE=golang:1.27-trixie

FROM scratch AS base
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="dorisgo" \
      org.opencontainers.image.description="An ingestion database for many small writes, with Apache Doris' interfaces" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
USER 65532:65532
# Nodes without a cluster_token share the one that the first writes here.
ENV XDG_CONFIG_HOME=/config
EXPOSE 9030 8030 8040 9010 9011 9020 9060 9061
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s CMD ["/dorisgo", "health"]
# One image for every role: standalone, fe start, be start.
ENTRYPOINT ["/dorisgo"]
CMD ["standalone", "--data-dir", "/data", "--set", "advertise_host=0.0.0.0"]

# This stage precedes the one that needs GO_IMAGE, since Docker without BuildKit runs every stage up to its target.
FROM base AS prebuilt
COPY . /
WORKDIR /data
VOLUME /data

FROM ${GO_IMAGE} AS build
# The Makefile says why arm64 needs lld.
RUN [ "$(go env GOHOSTARCH)" != arm64 ] || { apt-get update && apt-get install -y --no-install-recommends lld; }
# An image that was pulled earlier may have an older Go than go.mod asks for.
ENV GOTOOLCHAIN=auto
WORKDIR /src
COPY . .
RUN make image-files

FROM base
# The binary, /licenses.txt, /etc/ssl/certs/ca-certificates.crt for S3 over HTTPS, and /data, /config and /tmp, where every user may write.
COPY --from=build /src/bin/image/ /
WORKDIR /data
VOLUME /data
