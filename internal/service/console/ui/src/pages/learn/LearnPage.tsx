import { useState } from "react";
import { useLive } from "../../api/live.ts";
import type { LearnFacts } from "../../api/types.ts";
import { useCommandParts } from "../../lib/bootstrap.ts";
import { useCluster } from "../../lib/cluster.ts";
import { useQuery } from "../../lib/url.ts";
import { CommandLine } from "../../parts/Command.tsx";
import { Field } from "../../parts/Field.tsx";
import { Icon } from "../../parts/Icon.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Status } from "../../parts/Status.tsx";
import { TrimmedInput } from "../../parts/TextField.tsx";
import css from "./Learn.module.css";
import { useProgress } from "./progress.ts";
import { type Names, type Step, steps } from "./steps.tsx";

/** The tutorial. Each step gives instructions, detects its completion and explains the result. */
export default function LearnPage() {
  const { id, lab } = useCluster();
  const [query, set] = useQuery();
  const requested = { topic: query.get("topic") || "mytopic", group: query.get("group") || "Pizza", key: query.get("key") || "my key" };
  const live = useLive<LearnFacts>({ kind: "learn", cluster: id, learn: requested });
  const parts = useCommandParts();

  const names: Names = { cluster: id, lab, docker: Boolean(parts?.exec), ...requested };
  const facts = live.data;
  const completed = useProgress(names, facts, steps);
  const isDone = (s: Step) => completed.has(s.id);
  const firstIncomplete = steps.find((s) => !isDone(s)) ?? steps[0]!;

  // A completed step stays open until the user continues, so that its explanation can be read.
  const [pinned, setPinned] = useState<Step>();
  if (facts && !pinned) setPinned(firstIncomplete);
  const current = steps.find((s) => s.id === query.get("step")) ?? pinned ?? firstIncomplete;
  const next = steps[steps.indexOf(current) + 1];

  return (
    <Page
      title="Learn"
      aside={
        facts && (
          <span className="muted">
            {steps.filter(isDone).length} of {steps.length} done
          </span>
        )
      }
    >
      <p className={css.text}>
        A hands-on tutorial that uses this cluster. Complete each step in the console or on the command line. The page detects your progress
        and explains the results.
      </p>
      <div className={css.layout}>
        <ol className={css.steps} aria-label="Steps">
          {steps.map((step, i) => (
            <li key={step.id}>
              <button
                type="button"
                className={`${css.step} ${step === current ? css.current : ""}`}
                aria-current={step === current ? "step" : undefined}
                onClick={() => set({ step: step.id })}
              >
                <span className={`${css.mark} ${isDone(step) ? css.done : ""}`}>
                  {isDone(step) ? <Icon name="good" size={12} /> : i + 1}
                </span>
                {step.title}
                <span className="sr">{isDone(step) ? ", done" : ""}</span>
              </button>
            </li>
          ))}
        </ol>
        <Show of={{ ...live, loading: false, reload: () => undefined }}>
          {(loadedFacts) => (
            <div className="stack">
              <Section title={current.title} aside={<span role="status">{isDone(current) && <Status level="good">done</Status>}</span>}>
                <p className={css.text}>{current.instructions(names)}</p>
                {parts && <CommandLine text={parts.exec + current.command(names) + parts.flags} />}
              </Section>
              <Section title="Result">
                <div className={`stack tight ${css.text}`}>{current.explanation(loadedFacts, names)}</div>
              </Section>
              {next && (
                <div>
                  <button type="button" className={`btn ${isDone(current) ? "primary" : ""}`} onClick={() => set({ step: next.id })}>
                    Next: {next.title}
                  </button>
                </div>
              )}
              <CustomNames names={names} set={set} />
            </div>
          )}
        </Show>
      </div>
    </Page>
  );
}

/** Lets the user change the topic, group and key that the tutorial uses. */
function CustomNames({ names, set }: { names: Names; set: (patch: Record<string, string>) => void }) {
  const [draft, setDraft] = useState({ topic: names.topic, group: names.group, key: names.key });

  return (
    <details>
      <summary>Use different names</summary>
      <form
        className="row"
        onSubmit={(e) => {
          e.preventDefault();
          set(draft);
        }}
      >
        {(["topic", "group", "key"] as const).map((field) => (
          <Field key={field} label={field}>
            <TrimmedInput required value={draft[field]} onChange={(name) => setDraft({ ...draft, [field]: name })} />
          </Field>
        ))}
        <button type="submit" className="btn">
          Apply
        </button>
      </form>
    </details>
  );
}
