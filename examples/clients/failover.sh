#!/usr/bin/env bash
# Runs the code of docs/services.md while a backend and then each frontend is killed, and demands each row once.
# Every client has four writers. Each sends batches that have one row twice, until the file "stop" appears.
set -euo pipefail
cd "$(dirname "$0")/../.."
bin=$PWD/bin/dorisgo
# shellcheck source=examples/six-nodes.sh
. examples/six-nodes.sh

# block LANGUAGE: the page's code, with this cluster's addresses.
block() {
  sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/p" docs/services.md |
    sed "1d; \$d; s/db1:9030/127.0.0.1:${p[0]}/; s/db2:9030/127.0.0.1:${p[1]}/; s/db3:9030/127.0.0.1:${p[2]}/"
}

{ block python; cat <<'CODE'; } >"$dir/client.py"
import concurrent.futures, itertools, os
ids = itertools.count()
def writer(_):
    while not os.path.exists("stop"):
        write([(next(ids), "python")] * 2)
        os.write(1, b"\n")
list(concurrent.futures.ThreadPoolExecutor(4).map(writer, range(4)))
CODE

{ echo 'package main; import ("os"; "sync"; "sync/atomic")'; block go; cat <<'CODE'; } >"$dir/client.go"
func main() {
	pool, err := openPool()
	if err != nil {
		panic(err)
	}
	var ids atomic.Int64
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for _, err := os.Stat("stop"); err != nil; _, err = os.Stat("stop") {
				id := ids.Add(1)
				if err := write(context.Background(), pool, id, "go", id, "go"); err != nil {
					panic(err)
				}
				os.Stdout.WriteString("\n")
			}
		})
	}
	writers.Wait()
}
CODE

{ block java; cat <<'CODE'; } >"$dir/Client.java"
class Client {
    public static void main(String[] args) {
        var hits = new Hits();
        var ids = new java.util.concurrent.atomic.AtomicLong();
        for (int i = 0; i < 4; i++) new Thread(() -> {
            try {
                while (!new java.io.File("stop").exists()) {
                    var row = new Hits.Hit(ids.incrementAndGet(), "java");
                    hits.write(List.of(row, row));
                    System.out.println();
                }
            } catch (Exception e) {
                e.printStackTrace();
                System.exit(1);
            }
        }).start();
    }
}
CODE

{ block js; cat <<'CODE'; } >"$dir/client.js"
let ids = 0;
Promise.all([0, 1, 2, 3].map(async () => {
  while (!require('node:fs').existsSync('stop')) {
    const row = [++ids, 'node'];
    await write([row, row]);
    console.log();
  }
})).then(() => cluster.end());
CODE

jars=/usr/share/java/mariadb-java-client.jar:/usr/share/java/HikariCP.jar:/usr/share/java/slf4j-api.jar
javac -cp "$jars" -d "$dir" "$dir/Client.java"
GOFLAGS=${GOFLAGS:--trimpath -tags=netgo,osusergo,grpcnotrace} go build -o "$dir/client" "$dir/client.go"

SECONDS=0
for n in fe{0..2} be{0..2}; do start "$n"; done
for n in fe{0..2} be{0..2}; do ready "$n"; done
sql -e "CREATE DATABASE db; USE db; $(block sql) CREATE USER ingest IDENTIFIED BY 'change me'; GRANT LOAD_PRIV ON db.* TO ingest" >/dev/null

cd "$dir"
clients=(python go java node)
client() { "${@:2}" >"$1.acks" 2>"$1.log" & pid[$1]=$!; }
client python /usr/bin/python3 client.py
client go ./client
client java java -cp ".:$jars" Client
NODE_PATH=/usr/share/nodejs client node /usr/bin/node client.js
failed() { echo "FAILED: the client in $1 $2" >&2; tail -n 30 "$1.log" >&2; exit 1; }

# progress: waits until each client has written more batches than it has writers.
progress() {
  local c goal
  for c in "${clients[@]}"; do
    goal=$(($(wc -l <"$c.acks") + 20))
    for _ in $(seq 900); do
      [ "$(wc -l <"$c.acks")" -lt $goal ] || continue 2
      kill -0 "${pid[$c]}" 2>/dev/null || failed "$c" "has given up"
      sleep 0.1
    done
    failed "$c" "makes no progress"
  done
}

sleep 1
progress
for n in be0 fe{0..2}; do
  say "kill -9 $n"
  kill -9 "${pid[$n]}"
  wait "${pid[$n]}" 2>/dev/null || true
  progress
  start "$n"
  ready "$n"
  progress
done
touch stop
for c in "${clients[@]}"; do
  wait "${pid[$c]}" || failed "$c" "has given up"
  unset "pid[$c]"
  batches=$(wc -l <"$c.acks")
  got=$(sql -D db -o csv -e "SET read_own_writes = all; SELECT count(*), min(n), max(n) FROM (SELECT count(*) AS n FROM hits WHERE page = '$c' GROUP BY id) AS b" | tail -n 1)
  [ "$got" = "$batches,2,2" ] || failed "$c" "wrote $batches batches of 2 rows; stored are batches, least and most rows: $got"
  say "$c: each of $batches batches is stored once"
done
all_run
