# shellcheck shell=bash
# Runs three frontends and three backends as processes on this machine, and kills them on request. The script that
# sources it sets bin to the binary.

# shellcheck source=examples/cluster.sh
. examples/cluster.sh

dir=$(mktemp -d)
declare -A pid
trap 'kill -9 "${pid[@]}" 2>/dev/null || true; wait 2>/dev/null; rm -rf "$dir"' EXIT

mapfile -t p < <(free_ports 27)
common=(--set listen_host=127.0.0.1 --set advertise_host=127.0.0.1
  --set "frontends=127.0.0.1:${p[6]},127.0.0.1:${p[7]},127.0.0.1:${p[8]}")
mysql=127.0.0.1:${p[0]},127.0.0.1:${p[1]},127.0.0.1:${p[2]}

# start NODE: fe0 to fe2, or be0 to be2.
start() {
  local i=${1#?e} own
  case $1 in
  fe*) own=(query_port="${p[i]}" http_port="${p[3 + i]}" rpc_port="${p[6 + i]}" edit_log_port="${p[9 + i]}" fe_gossip_port="${p[12 + i]}" meta_dir="$dir/$1") ;;
  be*) own=(webserver_port="${p[15 + i]}" be_port="${p[18 + i]}" be_gossip_port="${p[21 + i]}" heartbeat_service_port="${p[24 + i]}" storage_root_path="$dir/$1" storage_ballast_bytes=-1) ;;
  esac
  "$bin" "${1%?}" start "${common[@]}" "${own[@]/#/--set=}" >"$dir/$1.out" 2>>"$dir/$1.log" &
  pid[$1]=$!
}
ready() {
  for _ in $(seq 600); do
    grep -qs '^ready' "$dir/$1.out" && return
    sleep 0.1
  done
  echo "$1 did not get ready:" >&2
  tail "$dir/$1.log" >&2
  all_run
  [ -z "${pid[clients]-}" ] || wait "${pid[clients]}"
  exit 75 # nothing has crashed, and no client has found a wrong row: it is only late
}
all_run() {
  for n in fe{0..2} be{0..2}; do
    kill -0 "${pid[$n]}" 2>/dev/null || { echo "FAILED: $n has ended" >&2; tail -n 20 "$dir/$n.log" >&2; exit 1; }
  done
}
say() { printf '%3d s  %s\n' "$SECONDS" "$1"; }
sql() { "$bin" sql -H "$mysql" "$@"; }
# cell SQL COLUMN [PATTERN]: a column of the first row that matches.
cell() { sql -D demo -o csv -e "$1" | awk -F, -v name="$2" -v row="${3:-}" 'NR == 1 { for (i = 1; i <= NF; i++) if ($i == name) c = i; next } $0 ~ row && !n++ { print $c }'; }
# node ROLE FIRST PORT: the node that has a port of the three from p[FIRST] on.
node() { for i in 0 1 2; do [ "${p[$2 + i]}" != "$3" ] || echo "$1$i"; done; }
crash() {
  say "kill -9 $1, $2"
  kill -9 "${pid[$1]}"
  wait "${pid[$1]}" 2>/dev/null || true
  sleep 8
  say "$1 starts again"
  start "$1"
  ready "$1"
}
