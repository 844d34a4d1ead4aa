"""SQLAlchemy reads the definitions of tables and queries them by what it found.

    python3 reflect.py [host [port]]
"""
import sys
import warnings

import sqlalchemy as sa

# SQLAlchemy reads SHOW CREATE TABLE, and warns about the clauses that only Doris has.
warnings.filterwarnings("ignore", "Unknown schema content|Did not recognize type", sa.exc.SAWarning)

host = sys.argv[1] if len(sys.argv) > 1 else "127.0.0.1"
port = sys.argv[2] if len(sys.argv) > 2 else "9030"
engine = sa.create_engine(f"mysql+pymysql://root:@{host}:{port}/", future=True, isolation_level="AUTOCOMMIT")

with engine.connect() as conn:
    conn.execute(sa.text("CREATE DATABASE IF NOT EXISTS alchemy"))
    conn.execute(sa.text("DROP TABLE IF EXISTS alchemy.t"))
    conn.execute(sa.text(
        "CREATE TABLE alchemy.t (id INT NOT NULL, name VARCHAR(50) COMMENT 'who', price DECIMAL(20,4), at DATETIME(6), big LARGEINT, note STRING) "
        "DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ('replication_num' = '1')"))
    conn.execute(sa.text("INSERT INTO alchemy.t (id, name, price) VALUES (1, 'Bob', 1.5), (2, NULL, 2)"))

    about = sa.inspect(engine)
    assert "alchemy" in about.get_schema_names(), about.get_schema_names()
    assert about.get_table_names("alchemy") == ["t"], about.get_table_names("alchemy")
    assert about.get_view_names("alchemy") == []
    assert about.has_table("t", "alchemy") and not about.has_table("u", "alchemy")
    columns = [(c["name"], str(c["type"]), c["nullable"]) for c in about.get_columns("t", "alchemy")]
    assert columns[:4] == [("id", "INTEGER", False), ("name", "VARCHAR(50)", True), ("price", "DECIMAL(20, 4)", True), ("at", "DATETIME", True)], columns
    assert about.get_pk_constraint("t", "alchemy")["constrained_columns"] == []
    assert about.get_indexes("t", "alchemy") == []
    assert about.get_foreign_keys("t", "alchemy") == []

    t = sa.Table("t", sa.MetaData(), schema="alchemy", autoload_with=engine)
    rows = conn.execute(sa.select(t.c.id, t.c.name).where(t.c.price > 1).order_by(t.c.id)).all()
    assert rows == [(1, "Bob"), (2, None)], rows
    conn.execute(sa.text("DROP DATABASE alchemy"))
print("sqlalchemy: reflection agrees")
