import { to, useCluster } from "../../lib/cluster.ts";
import { Page } from "../../parts/Page.tsx";
import { Tabs } from "../../parts/Tabs.tsx";
import { Acls } from "./Acls.tsx";
import { Denials } from "./Denials.tsx";
import { Roles } from "./Roles.tsx";
import { Users } from "./Users.tsx";
import { AccessCheck } from "./AccessCheck.tsx";

/** The Access page: permission checks, ACLs, roles, recent denials and SCRAM users. */
export default function AccessPage({ tab }: { tab: string }) {
  const { id } = useCluster();
  const address = (name: string) => to.cluster(id, name ? `access/${name}` : "access");
  return (
    <Page title="Access">
      <Tabs
        label="Access tabs"
        tabs={[
          { name: "Check access", to: address("") },
          { name: "ACLs", to: address("acls") },
          { name: "Roles", to: address("roles") },
          { name: "Denials", to: address("denials") },
          { name: "Users", to: address("users") },
        ]}
      />
      {tab === "who" && <AccessCheck />}
      {tab === "acls" && <Acls />}
      {tab === "roles" && <Roles />}
      {tab === "denials" && <Denials />}
      {tab === "users" && <Users />}
    </Page>
  );
}
