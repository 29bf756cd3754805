// The configuration that the connector editor works on. Stored secrets appear in it as placeholders.

export type Config = Record<string, string>;

export const classKey = "connector.class";

/** Returns a copy of config in which a key is set, or removed if value is undefined. */
export function withValue(config: Config, key: string, value: string | undefined): Config {
  return value === undefined ? Object.fromEntries(Object.entries(config).filter(([k]) => k !== key)) : { ...config, [key]: value };
}

/** Returns what an edit changes. An unchanged placeholder is not sent, so the secret stays as it is. */
export function changes(before: Config, after: Config): { set: Config; remove: string[] } {
  return {
    set: Object.fromEntries(Object.entries(after).filter(([key, value]) => before[key] !== value)),
    remove: Object.keys(before).filter((key) => key !== "name" && !Object.hasOwn(after, key)),
  };
}

/**
 * Parses a configuration, or the body of Connect's POST /connectors. Numbers and booleans become strings. It throws an
 * Error with a message for the user.
 */
export function parseConfig(text: string): Config {
  const isObject = (v: unknown): v is Record<string, unknown> => typeof v === "object" && v !== null && !Array.isArray(v);

  // Quoting the numbers first keeps large ones exact.
  const quoted = text.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, (token) => (token.startsWith('"') ? token : `"${token}"`));
  JSON.parse(text); // reports syntax errors at their original positions
  const parsed: unknown = JSON.parse(quoted);
  if (!isObject(parsed)) throw new Error("Enter a JSON object.");

  const flat = isObject(parsed.config) ? { ...parsed.config, ...(parsed.name === undefined ? {} : { name: parsed.name }) } : parsed;
  return Object.fromEntries(
    Object.entries(flat).map(([key, value]) => {
      if (typeof value === "object") throw new Error(`The value of ${key} must be a string, a number or a boolean.`);
      return [key, String(value)];
    }),
  );
}
