/** Matches quoted text and escapes first, so that options inside a record's value are left alone. */
const connectionOptions = /\\.|'[^']*'| (-b|--bootstrap-server|--registry) [^\s']+/g;

/** Adapts a command to a shell in a broker's container, where brolga finds the schema registry without an option. */
export function forContainer(command: string, servers: string): string {
  return command.replace(connectionOptions, (text, option?: string) => {
    if (!option) return text;
    return option === "--registry" ? "" : ` ${option} ${servers}`;
  });
}
