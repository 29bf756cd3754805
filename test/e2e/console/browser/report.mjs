// A reporter for Node's test runner that prints one JSON line per test result or diagnostic.
export default async function* report(source) {
  for await (const { type, data } of source) {
    if (type === "test:diagnostic" && data.file) yield `${JSON.stringify({ note: data.message })}\n`;
    if ((type !== "test:pass" && type !== "test:fail") || data.details?.type === "suite") continue;
    const error = data.details?.error;
    const cause = error?.cause;
    yield `${JSON.stringify({ name: data.name, passed: type === "test:pass", detail: error ? String(cause?.stack ?? cause ?? error) : "" })}\n`;
  }
}
