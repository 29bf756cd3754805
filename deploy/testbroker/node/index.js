// index.d.ts documents the API. This one CommonJS module also serves `import`, for which Node.js detects the names in its last line.
"use strict";

const { spawn } = require("node:child_process");
const { join } = require("node:path");
const { createInterface } = require("node:readline");
const { clearTimeout, setTimeout } = require("node:timers"); // a test may replace the global timers
const { fileURLToPath } = require("node:url");

const binaryPath = join(__dirname, "bin", "brolga");
const UNLIMITED = -1;
const LOG_LENGTH = 64 * 1024;
const STOP_MS = 10_000;
// The sandboxes of some test runners lack the symbol.
const asyncDispose = Symbol.asyncDispose ?? Symbol.for("nodejs.asyncDispose");

/** A broker process. It keeps Node.js alive only while something waits for it, so a forgotten broker cannot hang a test run. */
class Server {
  log = "";
  #child;
  #closed;
  #waiting = [];
  #stopping = false;
  #failure;

  constructor(args) {
    this.#child = spawn(binaryPath, args);
    this.#child.on("error", (error) => this.#fail(error));
    this.#child.stdin.on("error", () => {}); // the close event reports why
    this.#child.stderr.setEncoding("utf8").on("data", (text) => {
      this.log = (this.log + text).slice(-LOG_LENGTH);
    });
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      this.#waiting.shift()?.resolve(line);
      this.#updateReferences();
    });
    this.#closed = new Promise((resolve) => {
      this.#child.on("close", (code, signal) => {
        this.#fail(new Error(`brolga exited with ${signal ?? `code ${code}`}\n${this.log}`.trim()));
        resolve();
      });
    });
  }

  async ready(timeoutMs) {
    const timer = setTimeout(() => this.#fail(new Error(`brolga did not start within ${timeoutMs} ms\n${this.log}`.trim())), timeoutMs);
    try {
      return await this.#read();
    } catch (error) {
      await this.stop();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  get running() {
    return !this.#failure;
  }

  async call(command) {
    if (this.#failure) throw this.#failure;
    this.#child.stdin.write(`${JSON.stringify(command, finiteOnly)}\n`);
    const reply = await this.#read();
    if (reply.error) throw new Error(reply.error);
    return reply;
  }

  async stop() {
    this.#stopping = true;
    this.#fail(new Error("the broker has been stopped and its data deleted; for an outage, use stopNodes instead"));
    this.#updateReferences();
    this.#child.kill();
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), STOP_MS);
    await this.#closed;
    clearTimeout(timer);
  }

  async #read() {
    const line = new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
    this.#updateReferences();
    return JSON.parse(await line);
  }

  #fail(error) {
    this.#failure ??= error;
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
  }

  #updateReferences() {
    for (const handle of [this.#child, ...this.#child.stdio]) {
      if (handle.destroyed) continue;
      if (this.#stopping || this.#waiting.length > 0) handle.ref();
      else handle.unref();
    }
  }
}

// JSON would turn these numbers into null, which selects the default.
function finiteOnly(key, value) {
  if (key === "count" && value === Infinity) return UNLIMITED;
  if (typeof value === "number" && !Number.isFinite(value)) throw new RangeError(`invalid value: ${key} is ${value}`);
  return value;
}

async function inject(server, fault) {
  const { id } = await server.call({ op: "inject", fault });
  const remove = async () => {
    if (server.running) await server.call({ op: "remove", id });
  };
  return {
    hits: async () => (await server.call({ op: "status", id })).hits,
    remaining: async () => (await server.call({ op: "status", id })).remaining,
    remove,
    [asyncDispose]: remove,
  };
}

function topicSpec(name, settings) {
  if (typeof settings !== "object") return `${name}:${settings}`;
  return [name, ...entries(`topic ${name}`, settings).map(([key, value]) => `${key}=${value}`)].join(":");
}

async function startBroker(options = {}) {
  const { config = {}, topics = [], schemaRegistry = true, apply, nodes = 1, maxReplicationFactor, timeoutMs = 120_000, ...unknown } =
    options;
  if (Object.keys(unknown).length > 0) throw new TypeError(`unknown options: ${Object.keys(unknown).join(", ")}`);
  const args = ["server", "--ephemeral", "--control", `--nodes=${nodes}`];
  if (maxReplicationFactor !== undefined) args.push(`--max-replication-factor=${maxReplicationFactor}`);
  const specs = Array.isArray(topics) ? topics : entries("topics", topics).map(([name, settings]) => topicSpec(name, settings));
  for (const topic of specs) args.push(`--topic=${topic}`);
  if (!schemaRegistry) args.push("--override=schema.registry.listener=none");
  for (const [key, value] of entries("config", config)) args.push(`--override=${key}=${value}`);
  if (apply !== undefined) args.push(`--apply=${typeof apply === "string" ? apply : fileURLToPath(apply.href)}`);

  const server = new Server(args);
  const addresses = await server.ready(timeoutMs);
  const stop = () => server.stop();
  const nodeCommand = async (op, ids) => {
    await server.call({ op, nodes: ids });
  };
  return {
    ...addresses,
    brokers: addresses.bootstrapServers.split(","),
    get log() {
      return server.log;
    },
    inject: (fault) => inject(server, fault),
    async clearFaults() {
      await server.call({ op: "clear" });
    },
    stopNodes: (...ids) => nodeCommand("stop", ids),
    startNodes: (...ids) => nodeCommand("start", ids),
    restartNodes: (...ids) => nodeCommand("restart", ids),
    stop,
    [asyncDispose]: stop,
  };
}

// Object.entries would silently return nothing for a Map or a Set.
function entries(option, value) {
  if (typeof value !== "object" || Symbol.iterator in value) throw new TypeError(`invalid option ${option}: expected a plain object`);
  return Object.entries(value);
}

module.exports = { binaryPath, startBroker, UNLIMITED };
