// Final build step: compresses the assets and enforces the size budget, measured after gzip -9: 170 KB of
// JavaScript, styles and fonts for the first route, and 366 KB in total.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";

const limits = { firstRoute: 170 * 1024, all: 366 * 1024 };
const dist = new URL("../dist/", import.meta.url).pathname;
const sizes = new Map();

for (const name of readdirSync(join(dist, "assets"))) {
  const file = join(dist, "assets", name);
  const data = readFileSync(file);
  const gz = gzipSync(data, { level: 9 });
  sizes.set(name, Math.min(gz.length, data.length));
  if (data.length < 1024 || name.endsWith(".woff2")) continue;
  writeFileSync(`${file}.gz`, gz);
  writeFileSync(
    `${file}.br`,
    brotliCompressSync(data, { params: { [constants.BROTLI_PARAM_QUALITY]: 11, [constants.BROTLI_PARAM_SIZE_HINT]: data.length } }),
  );
  rmSync(file);
}

/** Returns the files needed for the first render: the entry point, its static imports, its styles and all fonts. */
function firstRoute() {
  const html = readFileSync(join(dist, "index.html"), "utf8");
  return [...[...html.matchAll(/assets\/([\w.-]+)/g)].map((m) => m[1]), ...[...sizes.keys()].filter((name) => name.endsWith(".woff2"))];
}

const sum = (names) => names.reduce((n, name) => n + (sizes.get(name) ?? 0), 0);
const first = sum([...new Set(firstRoute())]);
const all = sum([...sizes.keys()]);
console.log(`first route ${first} B of ${limits.firstRoute}, all ${all} B of ${limits.all} (gzip)`);
if (first > limits.firstRoute || all > limits.all) {
  console.error("The build exceeds its size budget.");
  process.exit(1);
}
