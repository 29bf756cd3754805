import assert from "node:assert/strict";
import { test } from "node:test";
import { formatsOf } from "./binary.ts";
import { fromHex } from "./bytes.ts";

const read = (hex: string) => Object.fromEntries(formatsOf(fromHex(hex)!));

test("MessagePack", () => {
  // {"compact": true, "schema": 0}, the example of msgpack.org
  assert.deepEqual(read("82 a7 63 6f 6d 70 61 63 74 c3 a6 73 63 68 65 6d 61 00"), { MessagePack: '{"compact":true,"schema":0}' });
  assert.equal(
    read("96 cf ff ff ff ff ff ff ff ff d0 80 cb 3f f8 00 00 00 00 00 00 c0 c4 01 ff d4 05 01").MessagePack,
    '[18446744073709551615,-128,1.5,null,"ff",{"extension":5,"data":"01"}]',
  );
});

test("CBOR, with examples of RFC 8949", () => {
  assert.equal(read("a2 61 61 01 61 62 82 02 03").CBOR, '{"a":1,"b":[2,3]}');
  assert.equal(read("bf 63 46 75 6e f5 63 41 6d 74 21 ff").CBOR, '{"Fun":true,"Amt":-2}');
  assert.equal(
    read("83 f9 3e 00 1b ff ff ff ff ff ff ff ff 7f 65 73 74 72 65 61 64 6d 69 6e 67 ff").CBOR,
    '[1.5,18446744073709551615,"streaming"]',
  );
});

test("a UUID is only one of the things that 16 bytes can be", () => {
  assert.deepEqual(read("01 23 45 67 89 ab cd ef 01 23 45 67 89 ab cd ef"), { UUID: "01234567-89ab-cdef-0123-456789abcdef" });
});

test("what does not fit is not offered", () => {
  for (const hex of [
    "",
    "01",
    "82 a7 63",
    "81 a1 61 01 ff",
    "dd ff ff ff ff",
    "9b ff ff ff ff ff ff ff ff",
    "91".repeat(5000),
    "9f ".repeat(5000),
  ])
    assert.deepEqual(read(hex), {}, hex.slice(0, 40));
});
