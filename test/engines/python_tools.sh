# shellcheck shell=bash disable=SC2154 # run sets scratch
# The rows of test/engines/run for tools that reach MySQL through SQLAlchemy, with their default settings, except that Alembic waives constraints.

pandas_check() { standalone "$2/bin/python" test/engines/pandas_check.py "$1"; }
alembic_check() { standalone "$2/bin/python" test/engines/alembic_check.py "$1" "$scratch/$1"; }
packages=('pip pandas==3.1.2 alembic==1.21.0 sqlalchemy==2.1.11 pymysql==1.2.4')
row 'pandas with sqlalchemy 2.1.11' 3.1.2 pandas_check "${packages[@]}"
row 'alembic with sqlalchemy 2.1.11' 1.21.0 alembic_check "${packages[@]}"
