"""pydoris: its dialect for SQLAlchemy, and its Stream Load. The argument is a new database's name."""

import json
import os
import sys
from datetime import datetime
from decimal import Decimal

import sqlalchemy as sa
from pydoris.doris_client import DorisClient

db = sys.argv[1]
url = f"doris://root@127.0.0.1:{os.environ['MYSQL_PORT']}"
with sa.create_engine(url).begin() as conn:
    conn.exec_driver_sql(f"CREATE DATABASE {db}")
engine = sa.create_engine(f"{url}/internal.{db}?charset=utf8mb4")

items = sa.Table(
    "items",
    sa.MetaData(),
    sa.Column("id", sa.BigInteger, primary_key=True),
    sa.Column("name", sa.String(20), comment="it's"),
    sa.Column("price", sa.Numeric(9, 2)),
    sa.Column("at", sa.DateTime),
    comment="for sale",
    pydoris_engine="OLAP",
    pydoris_key_type="UNIQUE",
    pydoris_distributed_by="HASH(id)",
    pydoris_buckets=2,
    pydoris_properties={"replication_num": "1"},
)
items.metadata.create_all(engine)
at = datetime(2024, 2, 29, 12)
with engine.begin() as conn:
    conn.execute(items.insert(), [{"id": n, "name": "茶", "price": n, "at": at} for n in (1, 2, 3)])
    conn.execute(items.update().where(items.c.id == 2).values(price=items.c.price / 8))
    conn.execute(items.delete().where(items.c.id == 3))

client = DorisClient("127.0.0.1", os.environ["HTTP_PORT"], "root", "")
assert client.write(db, "items", "4,milk,1.5,\\N\n")
client.options.set_json_format().set_label("once")
assert [client.write(db, "items", json.dumps({"id": n})) for n in (5, 6)] == [True, False]

inspector = sa.inspect(engine)
assert inspector.get_table_names() == ["items"]
assert inspector.get_table_comment("items") == {"text": "for sale"}
for schema in inspector.get_schema_names():
    inspector.get_table_names(schema)
    inspector.get_view_names(schema)
reflected = sa.Table("items", sa.MetaData(), autoload_with=engine)
with engine.connect() as conn:
    got = conn.execute(reflected.select().order_by("id").offset(1)).all()
assert got == [(2, "茶", Decimal("0.25"), at), (4, "milk", Decimal("1.5"), None), (5, None, None, None)], got
items.metadata.drop_all(engine)
