import type { ACL, ACLOperation, ACLResource } from "../../api/types.ts";

/** Resources by Kafka's name, with the operations that some request needs on them. */
export const resources: Record<ACLResource, { name: string; operations: ACLOperation[] }> = {
  TOPIC: { name: "Topic", operations: ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"] },
  GROUP: { name: "Group", operations: ["READ", "DESCRIBE", "DELETE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"] },
  CLUSTER: {
    name: "Cluster",
    operations: ["DESCRIBE", "CREATE", "ALTER", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE"],
  },
  TRANSACTIONAL_ID: { name: "Transactional id", operations: ["WRITE", "DESCRIBE", "TWO_PHASE_COMMIT"] },
  DELEGATION_TOKEN: { name: "Delegation token", operations: ["DESCRIBE"] },
  USER: { name: "User", operations: ["CREATE_TOKENS", "DESCRIBE_TOKENS"] },
};

export const resourceNames = Object.keys(resources) as ACLResource[];

/** What an ACL is about, in a few words. */
export function target(a: ACL): string {
  if (a.resource === "CLUSTER") return "the cluster";
  return a.pattern === "PREFIXED" ? `${a.name}…` : a.name === "*" ? "every name" : a.name;
}

/** Kafka's name of a user, where only the user was typed. */
export const principal = (text: string) => (!text || text.includes(":") ? text : `User:${text}`);
