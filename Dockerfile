# The static binary and root certificates, for any user and a read-only root: make image
FROM scratch
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="dorisgo" \
      org.opencontainers.image.description="An ingestion database for many small writes, with Apache Doris' interfaces" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
# The binary, /licenses.txt, /etc/ssl/certs/ca-certificates.crt for S3 over HTTPS, and /data and /tmp, where every user may write.
COPY bin/image/ /
USER 65532:65532
WORKDIR /data
VOLUME /data
EXPOSE 9030 8030 8040 9010 9011 9020 9060 9061
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s CMD ["/dorisgo", "health"]
# One image for every role: standalone, fe start, be start.
ENTRYPOINT ["/dorisgo"]
CMD ["standalone", "--data-dir", "/data", "--set", "advertise_host=0.0.0.0"]
