// A JSON parser for display. Unlike JSON.parse, it preserves number precision, key order and duplicate keys.

export type Json =
  | { kind: "object"; entries: [string, Json][] }
  | { kind: "array"; items: Json[] }
  | { kind: "string"; text: string }
  | { kind: "number" | "literal"; text: string };

const number = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const string = /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y;
const literal = /true|false|null/y;
const space = /[ \t\r\n]*/y;

/** The maximum nesting depth. Deeper values are shown as raw text. */
const maxDepth = 200;

class Scanner {
  at = 0;
  constructor(readonly text: string) {}

  /** Consumes and returns a match of the sticky pattern at the current position. */
  take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.text)?.[0];
    if (found !== undefined) this.at += found.length;
    return found;
  }

  /** Skips whitespace and returns the next character without consuming it, or "" at the end. */
  skip(): string {
    this.take(space);
    return this.text[this.at] ?? "";
  }

  expect(sign: string): void {
    if (this.skip() !== sign) throw new SyntaxError(`expected ${sign} at ${this.at}`);
    this.at++;
  }
}

/** Parses a single JSON value. Returns undefined for invalid input. */
export function parseJson(text: string): Json | undefined {
  const scanner = new Scanner(text);
  try {
    const value = parseValue(scanner, 0);
    return scanner.skip() === "" ? value : undefined;
  } catch {
    return undefined;
  }
}

function parseValue(scanner: Scanner, depth: number): Json {
  if (depth > maxDepth) throw new SyntaxError("nesting too deep");

  const next = scanner.skip();
  if (next === "{") return parseObject(scanner, depth);
  if (next === "[") return parseArray(scanner, depth);
  if (next === '"') return { kind: "string", text: parseString(scanner) };

  const digits = scanner.take(number);
  if (digits !== undefined) return { kind: "number", text: digits };

  const word = scanner.take(literal);
  if (word === undefined) throw new SyntaxError(`unexpected ${next} at ${scanner.at}`);
  return { kind: "literal", text: word };
}

function parseString(scanner: Scanner): string {
  const raw = scanner.take(string);
  if (raw === undefined) throw new SyntaxError(`expected a string at ${scanner.at}`);
  return JSON.parse(raw) as string;
}

function parseObject(scanner: Scanner, depth: number): Json {
  const entries: [string, Json][] = [];
  scanner.expect("{");
  if (scanner.skip() === "}") {
    scanner.at++;
    return { kind: "object", entries };
  }

  for (;;) {
    scanner.skip();
    const key = parseString(scanner);
    scanner.expect(":");
    entries.push([key, parseValue(scanner, depth + 1)]);
    if (scanner.skip() === ",") scanner.at++;
    else break;
  }
  scanner.expect("}");
  return { kind: "object", entries };
}

function parseArray(scanner: Scanner, depth: number): Json {
  const items: Json[] = [];
  scanner.expect("[");
  if (scanner.skip() === "]") {
    scanner.at++;
    return { kind: "array", items };
  }

  for (;;) {
    items.push(parseValue(scanner, depth + 1));
    if (scanner.skip() === ",") scanner.at++;
    else break;
  }
  scanner.expect("]");
  return { kind: "array", items };
}

/** Formats a value with two-space indentation, preserving number precision. */
export function prettyJson(value: Json, indent = ""): string {
  const inner = `${indent}  `;
  switch (value.kind) {
    case "object":
      if (value.entries.length === 0) return "{}";
      return `{\n${value.entries.map(([k, v]) => `${inner}${JSON.stringify(k)}: ${prettyJson(v, inner)}`).join(",\n")}\n${indent}}`;
    case "array":
      if (value.items.length === 0) return "[]";
      return `[\n${value.items.map((v) => inner + prettyJson(v, inner)).join(",\n")}\n${indent}]`;
    case "string":
      return JSON.stringify(value.text);
    default:
      return value.text;
  }
}
