// Runs the command-line tools of the built binary against the cluster under test.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";

const running = new Set();

/** Starts a tool, as in tool("topics", ["--list"]). lines are written to its standard input. */
export function tool(name, args, lines = []) {
  const process_ = spawn(process.env.BROLGA_BINARY, [name, "--bootstrap-server", process.env.BOOTSTRAP, ...args]);
  running.add(process_);
  process_.once("close", () => running.delete(process_));
  process_.stdin.end(lines.map((l) => `${l}\n`).join(""));
  return process_;
}

/** Runs a tool to completion and fails if it exits with an error. */
export async function run(name, args, lines) {
  const process_ = tool(name, args, lines);
  let text = "";
  for (const stream of [process_.stdout, process_.stderr])
    stream.on("data", (d) => {
      text += d;
    });
  const [code] = await once(process_, "close");
  if (code !== 0) throw new Error(`${name} ended with ${code}: ${text}`);
  return text;
}

/** Runs one of brolga's own commands, as in brolga("topic create orders"), and returns all that it prints. */
export function brolga(line, input = "") {
  const args = [...line.split(" "), "--bootstrap-server", process.env.BOOTSTRAP];
  const { status, stdout, stderr } = spawnSync(process.env.BROLGA_BINARY, args, { input, encoding: "utf8" });
  if (status !== 0) throw new Error(`${line} ended with ${status}: ${stderr}`);
  return stdout + stderr;
}

/** Stops a tool with SIGINT. */
export async function interrupt(process_) {
  const closed = once(process_, "close");
  process_.kill("SIGINT");
  await closed;
}

/** Kills the tools left running by a failed test. */
export function killTools() {
  for (const process_ of running) process_.kill("SIGKILL");
}

/** Starts a command line that the console has offered. lines are written to its standard input. */
export function offered(command, lines = []) {
  const process_ = spawn("bash", ["-c", command.replace(/^brolga/, 'exec "$BROLGA_BINARY"')]);
  running.add(process_);
  process_.once("close", () => running.delete(process_));
  process_.stdin.end(lines.map((l) => `${l}\n`).join(""));
  return process_;
}
