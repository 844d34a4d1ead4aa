"""pandas' to_sql and read_sql, through PyMySQL. The argument is a new database's name."""

import os
import sys
from datetime import date, time

import numpy as np
import pandas as pd
import sqlalchemy as sa
from pandas.testing import assert_frame_equal

db = sys.argv[1]
url = f"mysql+pymysql://root@127.0.0.1:{os.environ['MYSQL_PORT']}"
with sa.create_engine(url).begin() as conn:
    conn.exec_driver_sql(f"CREATE DATABASE {db}")
engine = sa.create_engine(f"{url}/{db}")


def check(table, want):
    """Reads a table in both ways. Only read_sql_table asks for the columns' types."""
    got = pd.read_sql_table(table, engine).sort_values("n", ignore_index=True)
    assert_frame_equal(got, want.sort_values("n", ignore_index=True), check_dtype=False, check_exact=True)
    assert pd.read_sql(f"SELECT * FROM `{table}`", engine).shape == want.shape


moments = pd.to_datetime(["2024-02-29 12:00:01", None, "1970-01-01 00:00:00"])
frame = pd.DataFrame(
    {
        "text": ["茶 it's 100%", None, "\\\n" + "x" * 60_000],
        "float64": [0.1, np.nan, -1e300],
        "float32": np.array([1.5, 0, -2.25], dtype="float32"),
        "bool": [True, False, True],
        "int8": np.array([-128, 0, 127], dtype="int8"),
        "int32": np.array([-(2**31), 0, 2**31 - 1], dtype="int32"),
        "int64": [-(2**63), 0, 2**63 - 1],
        "uint32": np.array([0, 1, 2**32 - 1], dtype="uint32"),
        "nullable": pd.array([1, None, 3], dtype="Int64"),
        "category": pd.Categorical(["a", "b", "a"]),
        "moment": moments,
        "instant": moments.tz_localize("UTC"),
        "date": [date(2024, 2, 29), None, date(1900, 1, 1)],
        "time": [time(1, 2, 3), None, time(23, 59, 59)],
        "Größe (m²)": [1, 2, 3],
        "empty": [None, None, None],
        "n": [1, 2, 3],
    }
)
# As MySQL gives them back.
stored = frame.assign(
    nullable=[1, np.nan, 3],
    category=["a", "b", "a"],
    instant=moments,
    date=pd.to_datetime(frame["date"]),
)

for first in frame.columns[:-1]:
    assert frame[[first, "n"]].to_sql("first", engine, index=False, if_exists="replace") == 3
    check("first", stored[[first, "n"]])

assert frame.to_sql("whole", engine, index=False) == 3
for n, options in enumerate([{}, {"method": "multi"}, {"chunksize": 2}], 1):
    assert frame.assign(n=frame.n + 3 * n).to_sql("whole", engine, index=False, if_exists="append", **options) == 3
check("whole", pd.concat([stored.assign(n=stored.n + 3 * n) for n in range(4)]))

frame.to_sql("whole", engine, if_exists="replace")
check("whole", stored.reset_index())
for index in ["text"], ["moment"], ["float64"], ["category", "int8"]:
    frame.set_index(index).to_sql("indexed", engine, if_exists="replace")
    check("indexed", stored.set_index(index).reset_index())

frame.head(0).to_sql("typed", engine, index=False, dtype={"text": sa.String(9), "float64": sa.Numeric(9, 2)})
assert pd.read_sql("typed", engine).shape == (0, len(frame.columns))

large = pd.DataFrame({"city": [f"city {n % 7}" for n in range(50_000)], "n": range(50_000)})
assert large.to_sql("large", engine, index=False) == len(large)
assert sum(len(part) for part in pd.read_sql_table("large", engine, chunksize=20_000)) == len(large)
query = "SELECT city, count(*) AS n FROM large WHERE n < %(n)s AND city LIKE '%%1' GROUP BY city"
assert pd.read_sql(query, engine, params={"n": 14}, index_col="city").n.to_dict() == {"city 1": 2}

with engine.begin() as conn:
    conn.exec_driver_sql("DELETE FROM large WHERE n >= 10")
    large.tail(5).to_sql("large", conn, index=False, if_exists="append")
check("large", pd.concat([large.head(10), large.tail(5)]))

large.head(2).to_sql("large", engine, index=False, if_exists="delete_rows")
check("large", large.head(2))
