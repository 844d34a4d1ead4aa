"""pandas writes a data frame and reads it back, through SQLAlchemy and either driver.

    python3 frames.py [host [port]]
"""
import sys
import warnings

import pandas as pd
import sqlalchemy as sa
from pandas.testing import assert_frame_equal

# SQLAlchemy reads SHOW CREATE TABLE, and warns about the clauses that only Doris has.
warnings.filterwarnings("ignore", "Unknown schema content", sa.exc.SAWarning)

host = sys.argv[1] if len(sys.argv) > 1 else "127.0.0.1"
port = sys.argv[2] if len(sys.argv) > 2 else "9030"
frame = pd.DataFrame({
    "id": range(300),
    "name": ["Çelik", "it's", None] * 100,
    "ratio": [0.123456789012, None, -1e100] * 100,
    "at": pd.date_range("2024-02-28", periods=300, freq="60min"),
    "ok": [True, False, True] * 100,
})
# As in MySQL, BOOLEAN reads as TINYINT.
stored = frame.astype({"ok": "int64"})

for driver in "pymysql", "mysqldb":
    url = f"mysql+{driver}://root:@{host}:{port}/"
    with sa.create_engine(url).begin() as conn:
        conn.execute(sa.text("DROP DATABASE IF EXISTS frames"))
        conn.execute(sa.text("CREATE DATABASE frames"))
    engine = sa.create_engine(url + "frames?charset=utf8mb4")

    frame[:5].to_sql("t", engine, index=False)
    frame[:100].to_sql("t", engine, index=False, if_exists="replace")
    frame[100:].to_sql("t", engine, index=False, if_exists="append", method="multi", chunksize=64)
    assert_frame_equal(pd.read_sql("SELECT * FROM t ORDER BY id", engine), stored)
    assert_frame_equal(pd.read_sql_table("t", engine).sort_values("id", ignore_index=True).astype({"ok": "int64"}), stored)
    chunks = pd.read_sql(sa.text("SELECT id FROM t WHERE id >= :low"), engine, params={"low": 50}, chunksize=100)
    assert [len(c) for c in chunks] == [100, 100, 50]

    # By default the frame's index becomes a column with a CREATE INDEX.
    frame.to_sql("indexed", engine)
    assert_frame_equal(pd.read_sql("SELECT * FROM indexed ORDER BY id", engine, index_col="index"), stored, check_names=False)

    with engine.begin() as conn:
        conn.execute(sa.text("DROP DATABASE frames"))
print("pandas: the frames came back equal")
