#!/usr/bin/env bash
# Installs the Debian packages that run.sh needs, or names them if it cannot.
set -euo pipefail
packages=(
  mariadb-client mariadb-server-core sysbench curl gcc libc6-dev libmariadb-dev
  default-jdk-headless libmariadb-java jmeter jmeter-java
  python3-pymysql python3-mysqldb python3-sqlalchemy python3-pandas python3-requests
  nodejs node-mysql libdbd-mysql-perl
)
missing=()
for p in "${packages[@]}"; do
  [ "$(dpkg-query -W -f '${db:Status-Status}' "$p" 2>/dev/null)" = installed ] || missing+=("$p")
done
[ ${#missing[@]} -gt 0 ] || exit 0
if [ ! -f /etc/debian_version ] || [ "$(id -u)" != 0 ]; then
  echo "the clients come from Debian; as root there, run: apt-get install ${missing[*]}" >&2
  exit 1
fi
echo "installing ${missing[*]}"
export DEBIAN_FRONTEND=noninteractive
apt=(apt-get -qq -o Acquire::Retries=3 -o DPkg::Lock::Timeout=120)
log=$({ "${apt[@]}" update && "${apt[@]}" install --no-install-recommends "${missing[@]}"; } 2>&1) || { echo "$log" >&2; exit 1; }
