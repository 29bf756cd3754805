"""Confluent's Python serializers: serializers.py URL write|read|exchange, with JSON on standard input and output.

write registers the given schemas and prints one serialized record per format.
read deserializes the records of each format. See schema_registry_test.go.
exchange does both with nested types and references. See schema_exchange_test.go.
"""

import base64
import json
import sys

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, timestamp_pb2  # noqa: F401

client = SchemaRegistryClient({"url": sys.argv[1]})
given = json.load(sys.stdin)


def context(form):
    return SerializationContext(form, MessageField.VALUE, {})


def protobuf_class():
    file = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(given["schemas"]["protobuf"]))
    file.name = "user.proto"
    descriptor = descriptor_pool.Default().AddSerializedFile(file.SerializeToString())
    return message_factory.GetMessageClass(descriptor.message_types_by_name["User"])


def exchange(topic, spec):
    value, ctx = given["value"], context(topic)
    schema = Schema(spec["Text"], spec["Type"], [SchemaReference(spec["Name"], spec["Name"], 1)])
    if spec["Type"] == "AVRO":
        write, read = AvroSerializer(client, schema), AvroDeserializer(client)
    elif spec["Type"] == "JSON":
        write, read = JSONSerializer(schema, client), JSONDeserializer(None, schema_registry_client=client)
    else:
        deposit = message_factory.GetMessageClass(descriptor_pool.Default().FindMessageTypeByName("Event.Deposit"))
        write, read, value = ProtobufSerializer(deposit, client), ProtobufDeserializer(deposit, {}, client), deposit(**value)
    return {
        "read": [read(base64.b64decode(record), ctx) for record in given["records"].get(topic, [])],
        "written": base64.b64encode(write(value, ctx)).decode(),
    }


if sys.argv[2] == "exchange":
    for encoded in given["files"]:
        descriptor_pool.Default().AddSerializedFile(base64.b64decode(encoded))
    print(json.dumps({topic: exchange(topic, spec) for topic, spec in given["topics"].items()}, default=json_format.MessageToDict))
    sys.exit()

User = protobuf_class()
if sys.argv[2] == "write":
    schemas, value = given["schemas"], {"id": 2, "name": "python"}
    records = {
        "avro": AvroSerializer(client, schemas["avro"])(value, context("avro")),
        "json": JSONSerializer(schemas["json"], client)(value, context("json")),
        "protobuf": ProtobufSerializer(User, client)(User(**value), context("protobuf")),
    }
    # Without automatic registration the schema is looked up by content; in a header, it is identified by its GUID.
    conf, ctx = {"auto.register.schemas": False, "schema.id.serializer": header_schema_id_serializer}, context("protobuf")
    payload = ProtobufSerializer(User, SchemaRegistryClient({"url": sys.argv[1]}), conf)(User(**value), ctx)
    reader = ProtobufDeserializer(User, {}, SchemaRegistryClient({"url": sys.argv[1]}))
    assert ctx.headers and reader(payload, ctx).name == "python"
    print(json.dumps({form: base64.b64encode(record).decode() for form, record in records.items()}))
else:
    protobuf = ProtobufDeserializer(User, {}, client)
    readers = {
        "avro": AvroDeserializer(client),
        "json": JSONDeserializer(None, schema_registry_client=client),
        "protobuf": lambda record, ctx: json_format.MessageToDict(protobuf(record, ctx)),
    }
    values = {form: [readers[form](base64.b64decode(r), context(form)) for r in records] for form, records in given["records"].items()}
    print(json.dumps(values))
