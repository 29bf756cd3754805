const trusted = "ssl.truststore.certificates";
const pemKeys = [trusted, "ssl.keystore.certificate.chain", "ssl.keystore.key"];

/**
 * Parses client properties, one key=value pair per line. As in Java, a backslash continues a line, but there are no other separators or
 * escapes. PEM text may also span lines as it does in its file. Without a key before it, it is a certificate to trust.
 * Returns undefined if any other line has no "=".
 */
export function parseProperties(text: string): Record<string, string> | undefined {
  const lines = text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line && !line.startsWith("#"));

  const properties = new Map<string, string>();
  let key = "";
  for (const line of lines.join("\n").replaceAll("\\\n", "").split("\n").filter(Boolean)) {
    if (line.startsWith("-----BEGIN") && !pemKeys.includes(key)) key = trusted;

    let value: string;
    if (pemKeys.includes(key) && !/^\w+\./.test(line)) {
      value = `${properties.get(key) ?? ""}\n${line}`; // the name of a property has a dot, and a line of PEM text has none
    } else {
      const [name = "", ...rest] = line.split("=");
      if (rest.length === 0) return undefined;
      key = name.trim();
      value = rest.join("=");
    }
    properties.set(key, (pemKeys.includes(key) ? value.replaceAll("\\n", "\n") : value).trim());
  }
  return Object.fromEntries(properties);
}
