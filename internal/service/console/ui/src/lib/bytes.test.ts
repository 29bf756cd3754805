import assert from "node:assert/strict";
import { test } from "node:test";
import { asText, fromHex, toBase64, toHex } from "./bytes.ts";

test("hex encoding round-trips", () => {
  const all = Uint8Array.from({ length: 256 }, (_, i) => i);
  assert.deepEqual(fromHex(toHex(all)), all);
  assert.deepEqual(fromHex(" 00FF\n1 2 "), Uint8Array.of(0, 255, 18));
  assert.deepEqual(fromHex(""), new Uint8Array());
  assert.equal(fromHex("0"), undefined);
  assert.equal(fromHex("0g"), undefined);
});

test("base64 encodes input larger than the call stack", () => {
  const long = new Uint8Array(1_000_000).fill(255);
  assert.equal(toBase64(long), Buffer.from(long).toString("base64"));
});

test("asText accepts only text that survives an input field", () => {
  const of = (text: string) => new TextEncoder().encode(text);
  assert.equal(asText(of("a\tb é"), false), "a\tb é");
  assert.equal(asText(of("a\nb"), true), "a\nb");
  for (const [bytes, lines] of [
    [of("a\nb"), false],
    [of("a\r\nb"), true],
    [of("\0"), true],
    [Uint8Array.of(0xc3), true],
    [of("\ufeffa"), true],
  ] as const)
    assert.equal(asText(bytes, lines), undefined);
});
