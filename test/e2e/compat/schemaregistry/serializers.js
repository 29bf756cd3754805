// Confluent's JavaScript serializers: serializers.js URL write|read|exchange, like python/serializers.py.
const fs = require("node:fs");
const sr = require("@confluentinc/schemaregistry");
const { create, createFileRegistry, fromBinary } = require("@bufbuild/protobuf");
const { FileDescriptorProtoSchema, file_google_protobuf_timestamp } = require("@bufbuild/protobuf/wkt");

const client = new sr.SchemaRegistryClient({ baseURLs: [process.argv[2]] });
const given = JSON.parse(fs.readFileSync(0, "utf8"));

async function write() {
  const value = { id: 3, name: "javascript", email: "js@example.com" };
  await client.register("avro-value", { schemaType: "AVRO", schema: given.schemas.avro }, false);
  await client.register("json-value", { schemaType: "JSON", schema: given.schemas.json }, false);
  const file = fromBinary(FileDescriptorProtoSchema, Buffer.from(given.schemas.protobuf, "base64"));
  file.name = "user.proto";
  const User = createFileRegistry(file, () => file_google_protobuf_timestamp).getMessage("shop.User");
  const protobuf = new sr.ProtobufSerializer(client, sr.SerdeType.VALUE, { autoRegisterSchemas: true });
  protobuf.registry.add(User);
  const latest = { useLatestVersion: true };
  return {
    avro: (await new sr.AvroSerializer(client, sr.SerdeType.VALUE, latest).serialize("avro", value)).toString("base64"),
    json: (await new sr.JsonSerializer(client, sr.SerdeType.VALUE, latest).serialize("json", value)).toString("base64"),
    protobuf: (await protobuf.serialize("protobuf", create(User, value))).toString("base64"),
  };
}

async function read() {
  const readers = { avro: sr.AvroDeserializer, json: sr.JsonDeserializer, protobuf: sr.ProtobufDeserializer };
  const values = {};
  for (const [form, records] of Object.entries(given.records)) {
    const reader = new readers[form](client, sr.SerdeType.VALUE, {});
    values[form] = await Promise.all(records.map((record) => reader.deserialize(form, Buffer.from(record, "base64"))));
  }
  return values;
}

async function exchange() {
  const [money, bank] = given.files.map((file) => fromBinary(FileDescriptorProtoSchema, Buffer.from(file, "base64")));
  const Deposit = createFileRegistry(bank, () => money).getMessage("Event.Deposit");
  const results = {};
  for (const [topic, spec] of Object.entries(given.topics)) {
    const form = { AVRO: "Avro", JSON: "Json", PROTOBUF: "Protobuf" }[spec.Type];
    const protobuf = form === "Protobuf";
    const reader = new sr[`${form}Deserializer`](client, sr.SerdeType.VALUE, {});
    const read = [];
    for (const record of given.records[topic] ?? []) {
      read.push(await reader.deserialize(topic, Buffer.from(record, "base64")));
    }
    const writer = new sr[`${form}Serializer`](client, sr.SerdeType.VALUE, { autoRegisterSchemas: protobuf, useLatestVersion: !protobuf });
    if (protobuf) {
      writer.registry.add(Deposit);
    }
    const written = await writer.serialize(topic, protobuf ? create(Deposit, given.value) : given.value);
    results[topic] = { read, written: written.toString("base64") };
  }
  return JSON.parse(JSON.stringify(results, (key, value) => (key === "$typeName" ? undefined : value)));
}

const modes = { write, read, exchange };
modes[process.argv[3]]().then((result) => console.log(JSON.stringify(result)));
