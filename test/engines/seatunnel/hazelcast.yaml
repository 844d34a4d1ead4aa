# The engine's only member listens on loopback, looks for no others, and reports nothing to its makers.
hazelcast:
  network:
    port: {port: 0}
    interfaces: {enabled: true, interfaces: [127.0.0.1]}
    join:
      auto-detection: {enabled: false}
      multicast: {enabled: false}
      tcp-ip: {enabled: false}
  properties:
    hazelcast.phone.home.enabled: false
    hazelcast.socket.bind.any: false
    hazelcast.logging.type: log4j2
