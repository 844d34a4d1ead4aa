"""Runs its argument as a query of the catalog dorisgo, and prints the result as CSV."""

import csv
import sys

from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
spark.sql("USE dorisgo")
result = spark.sql(sys.argv[1])
csv.writer(sys.stdout, lineterminator="\n").writerows([result.columns, *result.collect()])
spark.stop()
