import type { ACL, ACLOperation, ACLResource } from "../../api/types.ts";

/** ACL resource types, with their labels and the operations that apply to them. */
export const resources: Record<ACLResource, { name: string; operations: ACLOperation[] }> = {
  TOPIC: { name: "Topic", operations: ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"] },
  GROUP: { name: "Group", operations: ["READ", "DESCRIBE", "DELETE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"] },
  CLUSTER: {
    name: "Cluster",
    operations: ["DESCRIBE", "CREATE", "ALTER", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE"],
  },
  TRANSACTIONAL_ID: { name: "Transactional ID", operations: ["WRITE", "DESCRIBE", "TWO_PHASE_COMMIT"] },
  DELEGATION_TOKEN: { name: "Delegation token", operations: ["DESCRIBE"] },
  USER: { name: "User", operations: ["CREATE_TOKENS", "DESCRIBE_TOKENS"] },
};

export const resourceNames = Object.keys(resources) as ACLResource[];

/** Returns a short description of an ACL's resource pattern. */
export function target(acl: ACL): string {
  if (acl.resource === "CLUSTER") return "the cluster";
  if (acl.pattern === "PREFIXED") return `${acl.name}…`;
  return acl.name === "*" ? "all names" : acl.name;
}

/** Returns the host of an ACL for display. */
export const hostLabel = (host: string) => (host === "*" ? "any" : host);
