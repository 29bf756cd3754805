import assert from "node:assert/strict";
import { test } from "node:test";
import { bytesOfPart, partOfBytes, toggleHex } from "./part.ts";

const of = (text: string) => new TextEncoder().encode(text);

test("a part round-trips its bytes", () => {
  for (const bytes of [
    of(""),
    of("plain"),
    of("a\nb"),
    of("a\r\nb\r\n"),
    of("a\r\nb\nc"),
    of("a\rb"),
    of("\r\r\n"),
    Uint8Array.of(0, 255, 13, 10),
    of("\ufeffx"),
  ]) {
    for (const lines of [true, false]) {
      const part = partOfBytes(bytes, lines);
      assert.deepEqual(bytesOfPart(part), bytes, `${bytes} as ${JSON.stringify(part)}`);
      const other = toggleHex(part, lines);
      if (other) assert.deepEqual(bytesOfPart(other), bytes, `${bytes} turned to ${JSON.stringify(other)}`);
    }
  }
  assert.equal(partOfBytes(of("a\r\nb"), true).hex, false);
  assert.equal(partOfBytes(of("a\r\nb\nc"), true).hex, true);
});
