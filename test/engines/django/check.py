"""Django: migrations forth and back, inspectdb and the ORM. The argument is a new database's name."""

import os
import subprocess
import sys

import MySQLdb

os.chdir(os.path.dirname(__file__))
os.environ.update(DATABASE=sys.argv[1], DJANGO_SETTINGS_MODULE="settings")
root = MySQLdb.connect(host="127.0.0.1", port=int(os.environ["MYSQL_PORT"]), user="root", autocommit=True).cursor()


def manage(revision, *arguments):
    env = {**os.environ, "REVISION": str(revision)}
    command = [sys.executable, "-m", "django", *arguments]
    return subprocess.run(command, env=env, check=True, stdout=subprocess.PIPE, text=True).stdout


def ask(sql):
    root.execute(sql)
    return root.fetchall()


ask(f"CREATE DATABASE {sys.argv[1]}")
ask(f"USE {sys.argv[1]}")
ask("SET GLOBAL version = '8.4.0'")
try:
    manage(1, "makemigrations", "shop")
    manage(1, "migrate")
    manage(1, "shell", "--command", "import queries")
    rows = ask("SELECT name, city FROM shop_customer ORDER BY id")

    manage(2, "makemigrations", "shop", "--noinput")
    manage(2, "migrate")
    assert ask("SELECT DISTINCT active, visits, referrer_id FROM shop_customer") == ((1, 0, None),)
    found = manage(2, "inspectdb")
    assert "Unable to inspect" not in found, found
    for line in (
        "city = models.CharField(max_length=40",
        "visits = models.PositiveBigIntegerField()",  # INT UNSIGNED is stored as BIGINT
        "customer = models.ForeignKey(ShopCustomer, models.DO_NOTHING)",
        "unique_together = (('customer', 'day'),)",
    ):
        assert line in found, (line, found)

    manage(2, "migrate", "shop", "0001")
    assert ask("SELECT name, city FROM shop_customer ORDER BY id") == rows
    manage(2, "migrate")
    manage(2, "flush", "--noinput")
    assert ask("SELECT count(*) FROM shop_customer") == ((0,),)
    for app in ("shop", "auth", "contenttypes", "sessions"):
        manage(2, "migrate", app, "zero")
    assert ask("SHOW TABLES") == (("django_migrations",),)
finally:
    ask("SET GLOBAL version = DEFAULT")
