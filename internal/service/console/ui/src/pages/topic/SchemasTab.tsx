import { useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { PayloadPart, TopicSubjects } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { RegisterDialog } from "../schemas/RegisterDialog.tsx";
import { useRestriction } from "../schemas/schemas.ts";
import { NoRegistry, RegistryNotice, SubjectTable } from "../schemas/SubjectTable.tsx";

/** Lists the subjects that are named after a topic. */
export default function SchemasTab({ topic }: { topic: string }) {
  const { id } = useCluster();
  const [registering, setRegistering] = useState<PayloadPart>();
  const path = api(id, `/topics/${seg(topic)}/subjects`);
  const loaded = useLoad(path, (signal) => get<TopicSubjects>(path, {}, signal));
  const restriction = useRestriction(loaded.data?.registry);

  return (
    <Show of={loaded}>
      {(topicSubjects) => {
        if (!topicSubjects.registry.configured) return <NoRegistry />;

        const names = { value: topicSubjects.valueSubject, key: topicSubjects.keySubject };
        const buttons = (["value", "key"] as const)
          .filter((part) => !topicSubjects.subjects.some((s) => s.name === names[part]))
          .map((part) => (
            <button key={part} type="button" className="btn small" {...disabledBy(restriction)} onClick={() => setRegistering(part)}>
              Register {part} schema…
            </button>
          ));

        return (
          <>
            <RegistryNotice registry={topicSubjects.registry} />
            {topicSubjects.subjects.length === 0 ? (
              <Empty title="No subjects for this topic" guide="use/schema-registry">
                <p>
                  By default, serializers register the schemas of this topic under <code>{topicSubjects.valueSubject}</code> and{" "}
                  <code>{topicSubjects.keySubject}</code>.
                </p>
                <div className="row">{buttons}</div>
              </Empty>
            ) : (
              <>
                {buttons.length > 0 && <div className="row">{buttons}</div>}
                <SubjectTable subjects={topicSubjects.subjects} />
              </>
            )}
            {registering && (
              <RegisterDialog subject={names[registering]} topic={topic} part={registering} onClose={() => setRegistering(undefined)} />
            )}
          </>
        );
      }}
    </Show>
  );
}
