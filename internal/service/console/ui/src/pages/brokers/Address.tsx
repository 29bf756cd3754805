import type { BrokerTile } from "../../api/types.ts";

/** Shows a broker's address. For a broker in a container, the one that works on the user's machine comes first. */
export function Address({ of: broker }: { of: BrokerTile }) {
  const own = `${broker.host}:${broker.port}`;
  if (!broker.published) return own;
  return (
    <>
      {broker.published} <span className="muted">({own} in containers)</span>
    </>
  );
}

/** Returns the address that Address shows first. */
export const firstAddress = (b: BrokerTile) => b.published || `${b.host}:${b.port}`;
