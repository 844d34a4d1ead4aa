# Local mode adds the member's address.
hazelcast-client:
  network:
    auto-detection: {enabled: false}
  properties:
    hazelcast.logging.type: log4j2
