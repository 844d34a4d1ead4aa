#!/bin/sh
set -e
case $1 in
remove | purge | 0)
  [ ! -d /run/systemd/system ] || systemctl daemon-reload || true
  [ ! -d /var/lib/dorisgo ] || echo "The data in /var/lib/dorisgo and the user dorisgo are kept."
  ;;
esac
