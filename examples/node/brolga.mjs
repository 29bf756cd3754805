// Runs a disposable brolga broker. It needs only Node.js and the brolga executable, and works with any test runner.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

/**
 * Starts a broker with the given configuration keys. The result has its addresses, such as `bootstrapServers`, and the
 * function `stop`. The broker also stops, and deletes its data, if this process exits or is killed.
 */
export async function startBrolga(config = {}) {
  const overrides = Object.entries(config).flatMap(([key, value]) => ["--override", `${key}=${value}`]);
  const child = spawn(process.env.BROLGA ?? "brolga", ["server", "--ephemeral", ...overrides], { stdio: ["ignore", "pipe", "inherit"] });
  await once(child, "spawn"); // rejects if the executable is missing
  const exited = once(child, "exit");
  for await (const line of createInterface({ input: child.stdout })) {
    // A broker that is never stopped must not keep the test runner alive.
    child.stdout.destroy();
    child.unref();
    const stop = async () => {
      child.ref();
      child.kill();
      await exited;
    };
    return { ...JSON.parse(line), stop };
  }
  const [code, signal] = await exited;
  throw new Error(`brolga exited with ${signal ?? `code ${code}`}; see its standard error`);
}
