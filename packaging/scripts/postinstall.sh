#!/bin/sh
# Starts and restarts nothing: the administrator chooses a machine's role, and the order in which
# the nodes of a cluster are upgraded.
set -e
case "$1:${2-}" in
configure: | 1:) next="Try it with 'dorisgo standalone', or run it as a service with 'systemctl enable --now dorisgo'." ;;
configure:* | [2-9]:) next="A dorisgo that is running keeps its old version until you restart it." ;;
*) exit 0 ;;
esac
getent group dorisgo >/dev/null || groupadd --system dorisgo
getent passwd dorisgo >/dev/null ||
  useradd --system --gid dorisgo --home-dir /var/lib/dorisgo --shell /usr/sbin/nologin dorisgo
# The package does not own this directory, so that no removal touches it.
[ -e /var/lib/dorisgo ] || install -d -o dorisgo -g dorisgo -m 750 /var/lib/dorisgo
# They may get passwords.
for file in /etc/dorisgo/fe.conf /etc/dorisgo/be.conf /etc/dorisgo/standalone.conf; do
  [ ! -f $file ] || { chgrp dorisgo $file && chmod g+r,o= $file; }
done
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
echo "$next"
