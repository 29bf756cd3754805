"""Runs the SQL on standard input in DuckDB, and prints the rows of the last statement as in a Markdown table."""

import importlib.resources
import sys

import duckdb


def open_duckdb():
    db = duckdb.connect(config={"autoinstall_known_extensions": False})
    for name in ["avro", "httpfs", "iceberg"]:  # DuckDB verifies that its makers have signed them
        db.load_extension(str(next(importlib.resources.files("duckdb_extension_" + name).rglob("*.duckdb_extension"))))
    db.execute("SET TimeZone = 'UTC'; SET enable_progress_bar = false")
    return db


if __name__ == "__main__":
    for row in open_duckdb().execute(sys.stdin.read()).to_arrow_table().to_pylist():
        print("|", " | ".join(map(str, row.values())), "|")
