"""Other makers' readers, and the SELECT to compare them with. Each has its own packages, so imports are local.

readers.sh sets the environment.
"""

import atexit
import os
import re
import struct
import subprocess
import tempfile
from datetime import datetime
from decimal import Decimal

import pyarrow
import pymysql
from pymysql.constants import FIELD_TYPE


def connect(db=None):
    """Returns a cursor of root, which gives all values as SELECT prints them."""
    port = int(os.environ["MYSQL_PORT"])
    return pymysql.connect(host="127.0.0.1", port=port, user="root", database=db, autocommit=True, conv={}).cursor()


def dorisgo(*args):
    return subprocess.run([os.environ["DORISGO_BIN"], *args], check=True, stdout=subprocess.PIPE, text=True).stdout


def configuration(engine):
    url = "http://127.0.0.1:" + os.environ["HTTP_PORT"]
    return dorisgo("connect", engine, "-u", "lake", "-p", "secret", "--url", url)


def canonical(value, mysql_type):
    """Gives the same for a reader's value and for SELECT's text of it."""
    if value is None:
        return None
    if isinstance(value, str) and re.fullmatch(r"[\d-]{10} [\d:.]+(Z| UTC|[+-][\d:]+)", value):  # a TIMESTAMPTZ
        return datetime.fromisoformat(value.replace(" UTC", "Z")).timestamp()
    match mysql_type:
        case FIELD_TYPE.TINY | FIELD_TYPE.SHORT | FIELD_TYPE.LONG | FIELD_TYPE.LONGLONG | FIELD_TYPE.NEWDECIMAL:
            return Decimal(value)
        case FIELD_TYPE.FLOAT:
            return repr(struct.unpack("f", struct.pack("f", float(value)))[0])
        case FIELD_TYPE.DOUBLE:
            return repr(float(value))
        case FIELD_TYPE.DATETIME:
            return value.rstrip("0").rstrip(".") if "." in value else value
        case FIELD_TYPE.TIME if isinstance(value, str):
            hours, minutes, seconds = map(Decimal, value.lstrip("-").split(":"))
            return (hours * 3600 + minutes * 60 + seconds) * (-(10**6) if value.startswith("-") else 10**6)
    return value


def from_arrow(table):
    """Returns names and rows. Dates become texts, since Python has no year 0."""
    columns = [c.cast(pyarrow.string()) if pyarrow.types.is_temporal(c.type) else c for c in table.columns]
    return table.column_names, list(zip(*(c.to_pylist() for c in columns), strict=True))


class Reader:
    def read(self, db, where):
        """Returns the names and the rows of the table t. The condition may be empty."""
        return self.query(db, "SELECT * FROM t" + (where and " WHERE " + where))


class Spark(Reader):
    def __init__(self):
        from pyspark.sql import SparkSession

        self.session = SparkSession.builder.getOrCreate()
        atexit.register(self.session.stop)

    def query(self, db, sql):
        self.session.sql(f"USE dorisgo.`{db}`")
        return from_arrow(self.session.sql(sql.replace("TIMESTAMP '", "TIMESTAMP_NTZ '")).toArrow())


class Trino(Reader):
    def query(self, db, sql):
        import trino

        port = int(os.environ["TRINO_PORT"])
        connection = trino.dbapi.connect("127.0.0.1", port, user="lake", catalog="dorisgo", schema=db)
        cursor = connection.cursor(legacy_primitive_types=True)
        rows = cursor.execute(sql).fetchall()
        return [column.name for column in cursor.description], rows


def duckdb_with(*extensions):
    """Returns a DuckDB that has the extensions of Python's packages, and can download none."""
    from importlib.resources import files

    import duckdb

    home = tempfile.mkdtemp()
    duck = duckdb.connect(
        config={
            "extension_directory": home,
            "custom_extension_repository": home,
            "autoinstall_known_extensions": False,
        }
    )
    for name in extensions:
        duck.install_extension(str(next(files("duckdb_extension_" + name).rglob("*.duckdb_extension"))))
    return duck


class DuckDB(Reader):
    def __init__(self):
        self.duck = duckdb_with("avro", "httpfs", "iceberg")
        self.duck.execute(configuration("duckdb"))

    def query(self, db, sql):
        return from_arrow(self.duck.execute(sql.replace("FROM t", f'FROM dorisgo."{db}".t')).to_arrow_table())


class PyIceberg(Reader):
    def __init__(self):
        configured = {}
        exec(configuration("pyiceberg"), configured)
        self.catalog = configured["catalog"]

    def read(self, db, where):
        # Its filters have no typed literals.
        where = re.sub(r"TIMESTAMP ('\S+) ", r"\1T", where).replace("DATE '", "'")
        return from_arrow(self.catalog.load_table((db, "t")).scan(where or "true").to_arrow())


class Polars(PyIceberg):
    def read(self, db, where):
        import polars

        scan = polars.scan_iceberg(self.catalog.load_table((db, "t")))
        return from_arrow(scan.filter(polars.sql_expr(where or "true")).collect().to_arrow())


class Pandas(Reader):
    def query(self, db, sql):
        import adbc_driver_flightsql.dbapi as flight
        import pandas

        login = {"username": "lake", "password": "secret"}
        with flight.connect("grpc://127.0.0.1:" + os.environ["FLIGHT_PORT"], login, autocommit=True) as connection:
            with connection.cursor() as cursor:
                cursor.execute(f"DESCRIBE `{db}`.t")
                # Nested values are Arrow's, and are compared by their text.
                columns = [
                    f"CAST(`{name}` AS STRING) AS `{name}`" if "<" in kind else f"`{name}`"
                    for name, kind in cursor.fetch_df()[["Field", "Type"]].values
                ]
            sql = sql.replace("* FROM t", f"{', '.join(columns)} FROM `{db}`.t")
            frame = pandas.read_sql(sql, connection, dtype_backend="pyarrow")
        return from_arrow(pyarrow.Table.from_pandas(frame))


def open_reader(name):
    """Makes the user as whom all readers log in, and returns the reader with a name such as "spark"."""
    root = connect()
    root.execute("CREATE USER IF NOT EXISTS lake IDENTIFIED BY 'secret'")
    root.execute("GRANT SELECT_PRIV ON *.* TO lake")
    return {kind.__name__.lower(): kind for kind in (Spark, Trino, DuckDB, PyIceberg, Polars, Pandas)}[name]()
