# Sourced by the comparisons with MariaDB. Starts it in the temporary directory $dir, as
# process $pid on $port; function stop, which runs at exit, removes both. $bin is dorisgo.
bin=${DORISGO:-$(dirname "${BASH_SOURCE[0]}")/../bin/dorisgo}
[ -x "$bin" ] || { echo "$bin is missing: run make build" >&2; exit 1; }
server=$(PATH=$PATH:/usr/sbin:/usr/local/sbin command -v mariadbd || true)
if [ -z "$server" ] || ! command -v mariadb-install-db >/dev/null; then
  echo "mariadbd is not installed (Debian: apt-get install mariadb-server)" >&2
  exit 1
fi

dir=$(mktemp -d)
pid=
stop() {
  if [ -n "$pid" ]; then
    kill "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
    pid=
  fi
  rm -rf "$dir"
}
trap stop EXIT
trap 'exit 130' INT TERM

account=()
if [ "$(id -u)" = 0 ]; then
  account=(--user=mysql) # MariaDB does not run as root
  chown mysql "$dir"
fi
mariadb-install-db --no-defaults "${account[@]}" --datadir="$dir/data" --auth-root-authentication-method=normal \
  --skip-test-db >"$dir/install.log" 2>&1 || { cat "$dir/install.log" >&2; exit 1; }

binlog=(--log-bin="$dir/data/binlog" --sync-binlog=1 --server-id=1)
[ "${BINLOG:-on}" != off ] || binlog=()

# A free port; another process may take it before the server does, so try again.
ready=
for _ in 1 2 3; do
  port=$((20000 + RANDOM % 12000))
  (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null && continue
  "$server" --no-defaults "${account[@]}" --datadir="$dir/data" --socket="$dir/s" --pid-file="$dir/pid" \
    --bind-address=127.0.0.1 --port="$port" --skip-name-resolve --max-connections=1000 --back-log=1000 \
    --innodb-flush-log-at-trx-commit=1 "${binlog[@]}" \
    --innodb-buffer-pool-size="${BUFFER_POOL:-1G}" --innodb-log-file-size=1G --innodb-fast-shutdown=2 \
    --innodb-flush-method=fsync --max-prepared-stmt-count=1000000 >"$dir/server.log" 2>&1 &
  pid=$!
  for _ in $(seq 300); do
    if [ -S "$dir/s" ] && (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then ready=1; break 2; fi
    kill -0 "$pid" 2>/dev/null || break
    sleep 0.1
  done
  kill "$pid" 2>/dev/null || true
  wait "$pid" 2>/dev/null || true
  pid=
done
[ -n "$ready" ] || { echo "MariaDB did not get ready" >&2; tail -20 "$dir/server.log" >&2; exit 1; }
"$server" --version >&2
