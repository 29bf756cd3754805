// Binary formats that say by themselves what they hold, as JSON. Each is offered by its name and
// only if all bytes fit: a few bytes fit many formats.
import { toHex } from "./bytes.ts";

const maxDepth = 100;

/** Reads numbers, texts and bytes; beyond the end it throws. */
class Reader {
  at = 0;
  private readonly view: DataView;

  constructor(private readonly data: Uint8Array) {
    this.view = new DataView(data.buffer, data.byteOffset, data.byteLength);
  }

  get done(): boolean {
    return this.at === this.data.length;
  }

  take(n: number): Uint8Array {
    if (n > this.data.length - this.at) throw new RangeError("too short");
    this.at += n;
    return this.data.subarray(this.at - n, this.at);
  }

  byte(): number {
    return this.take(1)[0]!;
  }

  uint(bytes: number): bigint {
    let n = 0n;
    for (const b of this.take(bytes)) n = (n << 8n) | BigInt(b);
    return n;
  }

  int(bytes: number): bigint {
    return BigInt.asIntN(bytes * 8, this.uint(bytes));
  }

  float(bytes: number): string {
    this.take(bytes);
    const at = this.at - bytes;
    if (bytes === 2) return number(half(this.view.getUint16(at)));
    return number(bytes === 4 ? this.view.getFloat32(at) : this.view.getFloat64(at));
  }

  text(bytes: number): string {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(this.take(bytes));
  }
}

const number = (n: number) => (Number.isFinite(n) ? String(n) : JSON.stringify(String(n)));

function half(bits: number): number {
  const [sign, exponent, fraction] = [bits >> 15 ? -1 : 1, (bits >> 10) & 31, bits & 1023];
  if (exponent === 31) return fraction ? NaN : sign * Infinity;
  return sign * (exponent ? 2 ** (exponent - 25) * (1024 + fraction) : 2 ** -24 * fraction);
}

type Read = (r: Reader, depth: number) => string;

/** A key of a map; JSON has only texts. */
const key = (text: string) => (text.startsWith('"') ? text : JSON.stringify(text));

const list = (r: Reader, n: number, depth: number, item: Read) => `[${Array.from({ length: fits(r, n) }, () => item(r, depth)).join(",")}]`;
const map = (r: Reader, n: number, depth: number, item: Read) =>
  `{${Array.from({ length: fits(r, n) }, () => `${key(item(r, depth))}:${item(r, depth)}`).join(",")}}`;

/** Refuses lengths that no data can have, before memory is taken for them. */
function fits(r: Reader, n: number): number {
  r.take(n);
  r.at -= n;
  return n;
}

const blob = (bytes: Uint8Array) => JSON.stringify(toHex(bytes));

/** https://github.com/msgpack/msgpack/blob/master/spec.md */
const msgpack: Read = (r, depth) => {
  if (depth > maxDepth) throw new RangeError("too deep");
  const b = r.byte();
  const size = (first: number) => Number(r.uint(2 ** (b - first)));
  const item: Read = (x, d) => msgpack(x, d + 1);
  if (b < 0x80) return String(b);
  if (b < 0x90) return map(r, b & 15, depth, item);
  if (b < 0xa0) return list(r, b & 15, depth, item);
  if (b < 0xc0) return JSON.stringify(r.text(b & 31));
  if (b >= 0xe0) return String(b - 256);
  if (b === 0xc0) return "null";
  if (b === 0xc2 || b === 0xc3) return String(b === 0xc3);
  if (b >= 0xc4 && b <= 0xc6) return blob(r.take(size(0xc4)));
  if (b >= 0xc7 && b <= 0xc9) return extension(r, size(0xc7));
  if (b === 0xca || b === 0xcb) return r.float(b === 0xca ? 4 : 8);
  if (b >= 0xcc && b <= 0xcf) return String(r.uint(2 ** (b - 0xcc)));
  if (b >= 0xd0 && b <= 0xd3) return String(r.int(2 ** (b - 0xd0)));
  if (b >= 0xd4 && b <= 0xd8) return extension(r, 2 ** (b - 0xd4));
  if (b >= 0xd9 && b <= 0xdb) return JSON.stringify(r.text(size(0xd9)));
  if (b === 0xdc || b === 0xdd) return list(r, Number(r.uint(b === 0xdc ? 2 : 4)), depth, item);
  if (b === 0xde || b === 0xdf) return map(r, Number(r.uint(b === 0xde ? 2 : 4)), depth, item);
  throw new RangeError("not MessagePack");
};

const extension = (r: Reader, n: number) => `{"extension":${r.int(1)},"data":${blob(r.take(n))}}`;

const stop = 0xff;

/** RFC 8949. Tags are left out, but for large numbers. */
const cbor: Read = (r, depth) => {
  if (depth > maxDepth) throw new RangeError("too deep");
  const first = r.byte();
  const [major, info] = [first >> 5, first & 31];
  const item: Read = (x, d) => cbor(x, d + 1);
  if (major === 7) {
    if (info >= 25 && info <= 27) return r.float(2 ** (info - 24));
    const simple = ["false", "true", "null", "null"][info - 20];
    if (simple === undefined) throw new RangeError("not CBOR");
    return simple;
  }
  if (info === 31) return endless(r, major, depth, item);
  if (info > 27) throw new RangeError("not CBOR");
  const n = info < 24 ? BigInt(info) : r.uint(2 ** (info - 24));
  switch (major) {
    case 0:
      return String(n);
    case 1:
      return String(-1n - n);
    case 2:
      return blob(r.take(Number(n)));
    case 3:
      return JSON.stringify(r.text(Number(n)));
    case 4:
      return list(r, Number(n), depth, item);
    case 5:
      return map(r, Number(n), depth, item);
    default:
      return item(r, depth);
  }
};

/** Lists, maps and texts that end with a stop instead of beginning with their length. */
function endless(r: Reader, major: number, depth: number, item: Read): string {
  const items: string[] = [];
  while (r.byte() !== stop) {
    r.at--;
    items.push(item(r, depth));
  }
  if (major === 3) return JSON.stringify(items.map((t) => JSON.parse(t) as string).join(""));
  if (major === 4) return `[${items.join(",")}]`;
  if (major !== 5 || items.length % 2) throw new RangeError("not CBOR");
  return `{${items.flatMap((k, i) => (i % 2 ? [] : [`${key(k)}:${items[i + 1]}`])).join(",")}}`;
}

function whole(read: Read, data: Uint8Array): string | undefined {
  try {
    const r = new Reader(data);
    const json = read(r, 0);
    return r.done && /^[[{]/.test(json) ? json : undefined;
  } catch {
    return undefined;
  }
}

function uuid(data: Uint8Array): string | undefined {
  return data.length === 16
    ? toHex(data)
        .replaceAll(" ", "")
        .replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")
    : undefined;
}

/** The formats that bytes may have, with what they say in each: JSON or a text. */
export function formatsOf(data: Uint8Array): Map<string, string> {
  const all: [string, string | undefined][] = [
    ["MessagePack", whole(msgpack, data)],
    ["CBOR", whole(cbor, data)],
    ["UUID", uuid(data)],
  ];
  return new Map(all.filter((f): f is [string, string] => f[1] !== undefined));
}
