#!/usr/bin/env bash
# Installs the Debian packages that run.sh needs, or names them if it cannot.
# With the argument syslog it provides rsyslog and syslog-ng alone.
set -euo pipefail
cd "$(dirname "$0")/../.."
packages=(
  mariadb-client mariadb-server-core sysbench curl gcc libc6-dev libmariadb-dev
  default-jdk-headless libmariadb-java libhikaricp-java jmeter jmeter-java
  python3-pymysql python3-mysqldb python3-sqlalchemy python3-pandas python3-requests
  nodejs node-mysql libdbd-mysql-perl haproxy
)
[ "${1:-}" != syslog ] || packages=()
# These two exclude each other, and either would become the machine's log daemon. So they are
# only unpacked, in bin/syslog, and their libraries are installed.
daemons=(rsyslog rsyslog-mysql rsyslog-elasticsearch syslog-ng-core syslog-ng-mod-http)

export DEBIAN_FRONTEND=noninteractive
apt() {
  local log
  log=$(apt-get -qq -o Acquire::Retries=3 -o DPkg::Lock::Timeout=120 --no-install-recommends "$@" 2>&1) || { echo "$log" >&2; exit 1; }
}
# prepare WHAT: go on as root on Debian, else say what is missing.
updated=
prepare() {
  if [ ! -f /etc/debian_version ] || [ "$(id -u)" != 0 ]; then
    echo "the clients come from Debian; as root there, run $0, which gets $1" >&2
    exit 1
  fi
  echo "getting $1"
  [ -n "$updated" ] || apt update
  updated=yes
}

missing=()
for p in "${packages[@]}"; do
  [ "$(dpkg-query -W -f '${db:Status-Status}' "$p" 2>/dev/null)" = installed ] || missing+=("$p")
done
if [ ${#missing[@]} -gt 0 ]; then
  prepare "${missing[*]}"
  apt install "${missing[@]}"
fi

if ! { bin/syslog/rsyslogd -v && ls bin/syslog/usr/lib/*/rsyslog/omelasticsearch.so && bin/syslog/syslog-ng --version; } >/dev/null 2>&1; then
  prepare "${daemons[*]}"
  rm -rf bin/syslog
  mkdir -p bin/syslog
  cd bin/syslog
  apt download "${daemons[@]}"
  libraries=()
  for deb in ./*.deb; do
    dpkg-deb -x "$deb" .
    mapfile -t -O ${#libraries[@]} libraries < <(dpkg-deb -f "$deb" Depends | tr , '\n' | grep '^ *lib')
    rm "$deb"
  done
  apt satisfy "${libraries[@]}"
  cat >rsyslogd <<'SH'
#!/bin/sh
root=$(cd "$(dirname "$0")" && pwd)
exec "$root/usr/sbin/rsyslogd" -M "$(echo "$root"/usr/lib/*-linux-*/rsyslog)/" "$@"
SH
  cat >syslog-ng <<'SH'
#!/bin/sh
root=$(cd "$(dirname "$0")" && pwd)
export LD_LIBRARY_PATH="$root/usr/lib/syslog-ng"
exec "$root/usr/sbin/syslog-ng" --module-path "$(echo "$root"/usr/lib/syslog-ng/[0-9]*)" "$@"
SH
  chmod +x rsyslogd syslog-ng
fi
