"""Runs queries with pyiceberg and DuckDB. See readers_test.go for the protocol and the notation of values."""

import functools
import json
import math
import struct
import sys
import traceback

from pyarrow import types
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.table import StaticTable

from sql import open_duckdb

S3 = dict(zip(["s3.endpoint", "s3.region", "s3.access-key-id", "s3.secret-access-key"], sys.argv[1:]))


def notation(value, kind):
    if value is None:
        return None
    if types.is_struct(kind):
        return members(value, kind)
    if types.is_map(kind):
        assert len(dict(value)) == len(value), f"repeated keys in {value}"
        return {notation(key, kind.key_type): notation(item, kind.item_type) for key, item in value}
    if isinstance(value, list):
        return [notation(item, kind.value_type) for item in value]
    if types.is_boolean(kind):
        return f"boolean:{value}".lower()
    if types.is_integer(kind):
        return f"integer:{value}"
    if types.is_floating(kind):
        return "float:" + ("NaN" if math.isnan(value) else struct.pack(">d", value).hex())
    if types.is_decimal(kind):
        return f"decimal:{value:f}"
    if types.is_date(kind):
        return "date:" + value.isoformat()
    if types.is_timestamp(kind):
        return "timestamp:" + value.isoformat(timespec="microseconds")
    if isinstance(value, bytes):
        return "binary:" + value.hex()
    return "string:" + value


def members(row, fields):
    return {f.name: notation(row[f.name], f.type) for f in fields if row[f.name] is not None}


@functools.cache
def connect(catalog):
    db = open_duckdb()
    if S3:
        endpoint, region, key, secret = S3.values()
        db.execute(f"""CREATE SECRET (TYPE s3, ENDPOINT '{endpoint.removeprefix("http://")}', REGION '{region}',
            KEY_ID '{key}', SECRET '{secret}', URL_STYLE 'path', USE_SSL false)""")
    if catalog:
        db.execute(f"ATTACH '' AS lake (TYPE iceberg, ENDPOINT '{catalog}', AUTHORIZATION_TYPE 'none')")
    return db


def read_duckdb(catalog, table, columns, where):
    source = f"lake.{table}" if catalog else f"iceberg_scan('{table}')"
    return connect(catalog).sql(f"SELECT {columns} FROM {source} WHERE {where}").to_arrow_table()


def read_pyiceberg(catalog, table, columns, where):
    loaded = RestCatalog("lake", uri=catalog, **S3).load_table(table) if catalog else StaticTable.from_metadata(table, S3)
    return loaded.scan(row_filter=where, selected_fields=tuple(columns.split(","))).to_arrow()


for line in sys.stdin:
    output, engine, *query = line.rstrip("\n").split("\t")
    try:
        result = {"duckdb": read_duckdb, "pyiceberg": read_pyiceberg}[engine](*query)
        answer = {"rows": [members(row, result.schema) for row in result.to_pylist()]}
    except Exception:
        answer = {"error": traceback.format_exc()}
    with open(output, "w") as file:
        file.write(json.dumps(answer))
    print(output, flush=True)
