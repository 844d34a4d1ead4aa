"""Superset's API, called in this process as its pages call it. The argument is a new database's name."""

import os
import sys
from datetime import UTC, datetime

import sqlalchemy as sa
from flask_migrate import upgrade
from superset.app import create_app

db = sys.argv[1]
url = f"doris://root@127.0.0.1:{os.environ['MYSQL_PORT']}"
with sa.create_engine(url).begin() as conn:
    conn.exec_driver_sql(f"CREATE DATABASE {db}")
    conn.exec_driver_sql(f"CREATE TABLE {db}.sales (at DATETIME, item VARCHAR(20), n INT)")
    conn.exec_driver_sql(
        f"INSERT INTO {db}.sales VALUES ('2024-02-29 12:34:56', 'tea', 1), ('2024-02-29 12:34:56', 'tea', 2),"
        " ('2024-02-29 12:34:56', 'milk', 1), ('2020-01-01', 'milk', 9)"
    )

app = create_app()
app.config["WTF_CSRF_ENABLED"] = False
with app.app_context():
    upgrade()
    users = app.appbuilder.sm
    app.appbuilder.add_permissions(update_perms=True)
    users.sync_role_definitions()
    users.add_user("admin", "A", "B", "admin@localhost", users.find_role("Admin"), "secret")
client = app.test_client()
headers = {}


def call(path: str, body: dict | None = None) -> dict:
    response = client.open(f"/api/v1/{path}", method="POST" if body else "GET", json=body, headers=headers)
    assert response.status_code in (200, 201), (path, response.text)
    return response.json


token = call("security/login", {"username": "admin", "password": "secret", "provider": "db"})["access_token"]
headers["Authorization"] = f"Bearer {token}"
connection = {"database_name": "dorisgo", "sqlalchemy_uri": f"{url}/internal.{db}"}
call("database/test_connection/", connection)
database = call("database/", connection)["id"]
assert call(f"database/{database}/catalogs/")["result"] == ["internal"]
assert db in call(f"database/{database}/schemas/")["result"]
assert [t["value"] for t in call(f"database/{database}/tables/?q=(schema_name:{db})")["result"]] == ["sales"]
dataset = call("dataset/", {"database": database, "schema": db, "table_name": "sales"})["id"]

# The start of the period that has the sales. Superset gets the grains below a day wrong by itself:
# its formatter, sqlglot, turns DATE_ADD(DATE(at), …) into DATE_ADD(at, …).
GRAINS = {
    "P1D": "2024-02-29",
    "P1W": "2024-02-25",
    "1969-12-29T00:00:00Z/P1W": "2024-02-26",
    "P1M": "2024-02-01",
    "P3M": "2024-01-01",
    "P1Y": "2024-01-01",
}
for grain, start in GRAINS.items():
    query = {
        "columns": [{"columnType": "BASE_AXIS", "label": "at", "sqlExpression": "at", "timeGrain": grain}, "item"],
        "metrics": [{"expressionType": "SIMPLE", "aggregate": "SUM", "column": {"column_name": "n"}, "label": "sold"}],
        "filters": [{"col": "at", "op": "TEMPORAL_RANGE", "val": "2024-01-01 : 2025-01-01"}],
        "series_columns": ["item"],
        "series_limit": 1,
        "row_limit": 100,
    }
    query["series_limit_metric"] = query["metrics"][0]
    got = call("chart/data", {"datasource": {"id": dataset, "type": "table"}, "queries": [query]})["result"][0]
    millis = datetime.fromisoformat(start).replace(tzinfo=UTC).timestamp() * 1000
    assert got["data"] == [{"at": millis, "item": "tea", "sold": 3}], (grain, got["query"], got["data"])
