# By default, checkpoints stay in /tmp.
seatunnel:
  engine:
    checkpoint:
      storage:
        type: localfile
        plugin-config: {namespace: checkpoints/}
