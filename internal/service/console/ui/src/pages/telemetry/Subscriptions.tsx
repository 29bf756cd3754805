import { useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { MetricsSubscription, Telemetry } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { duration } from "../../lib/format.ts";
import { integer, parseMs } from "../../lib/parse.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Command } from "../../parts/Command.tsx";
import { Field } from "../../parts/Field.tsx";
import { Section } from "../../parts/Page.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { sameInEveryRow } from "../../parts/Sorting.tsx";
import { TextField, TrimmedInput, useInput } from "../../parts/TextField.tsx";

const newSubscription: MetricsSubscription = { name: "", metrics: ["*"], intervalMs: 30000, match: [] };

/** Lists and manages the client metrics subscriptions. */
export function Subscriptions({ telemetry, onChange }: { telemetry: Telemetry; onChange: () => void }) {
  const { id, denied } = useCluster();
  const [editing, setEditing] = useState<MetricsSubscription>();
  const [deleting, setDeleting] = useState<string>();

  const permissionProps = disabledBy(denied("cluster", "ALTER_CONFIGS"));
  const { subscriptions } = telemetry;
  const createButton = (
    <button type="button" className="btn primary" {...permissionProps} onClick={() => setEditing(newSubscription)}>
      Create subscription
    </button>
  );

  return (
    <Section title="Subscriptions" end={createButton}>
      {subscriptions.length === 0 ? (
        <p className="muted">No subscriptions. Create one to receive metrics from Java and librdkafka clients.</p>
      ) : (
        <PlainTable
          label="Subscriptions"
          rows={subscriptions}
          columns={[
            { title: "Name", value: (s) => s.name },
            { title: "Metrics", value: (s) => (s.metrics.includes("*") ? "all" : s.metrics.join(", ")) },
            { title: "Clients", value: (s) => s.match.join(", ") || "all" },
            { title: "Interval", value: (s) => s.intervalMs },
            { title: "Actions", value: sameInEveryRow },
          ]}
        >
          {(subscription) => (
            <tr key={subscription.name}>
              <td>{subscription.name}</td>
              <td className="wrap">{subscription.metrics.includes("*") ? "all" : subscription.metrics.join(", ") || "none"}</td>
              <td className="wrap">{subscription.match.join(", ") || "all"}</td>
              <td>{duration(subscription.intervalMs)}</td>
              <td>
                <span className="row">
                  <button
                    type="button"
                    className="btn small"
                    {...permissionProps}
                    aria-label={`Edit ${subscription.name}`}
                    onClick={() => setEditing(subscription)}
                  >
                    Edit…
                  </button>
                  <button
                    type="button"
                    className="btn small danger"
                    {...permissionProps}
                    aria-label={`Delete ${subscription.name}`}
                    onClick={() => setDeleting(subscription.name)}
                  >
                    Delete…
                  </button>
                </span>
              </td>
            </tr>
          )}
        </PlainTable>
      )}
      <Command text={telemetry.command} />
      {editing && (
        <SubscriptionDialog
          from={editing}
          taken={subscriptions.map((s) => s.name)}
          onClose={() => setEditing(undefined)}
          onDone={onChange}
        />
      )}
      {deleting && (
        <ChangeDialog
          title={`Delete ${deleting}`}
          action="Delete"
          danger
          onClose={() => setDeleting(undefined)}
          onDone={onChange}
          change={{ method: "DELETE", path: api(id, `/telemetry/subscriptions/${seg(deleting)}`) }}
        >
          <p>Clients stop pushing these metrics, unless another subscription requests them.</p>
        </ChangeDialog>
      )}
    </Section>
  );
}

interface DialogProps {
  /** The subscription to edit, or the initial values of a new one, which has no name. */
  from: MetricsSubscription;
  /** The names of the existing subscriptions. */
  taken: string[];
  onClose: () => void;
  onDone: () => void;
}

const entries = (text: string) =>
  text
    .split(/,(?![^{]*})/) // not in a{1,3}
    .map((entry) => entry.trim())
    .filter(Boolean);

function parseInterval(text: string) {
  const parsed = parseMs(text);
  return parsed.value ? { ...integer(100, 3_600_000)(parsed.value), meaning: parsed.meaning } : parsed;
}

function SubscriptionDialog({ from: initial, taken, onClose, onDone }: DialogProps) {
  const { id } = useCluster();
  const [name, setName] = useState(initial.name);
  const [metrics, setMetrics] = useState(initial.metrics.join(", "));
  const [match, setMatch] = useState(initial.match.join(", "));
  const interval = useInput(parseInterval, String(initial.intervalMs));

  // Creating and editing are the same request, so the server would overwrite a subscription of the same name.
  const exists = !initial.name && taken.includes(name);
  const body: MetricsSubscription = { name, metrics: entries(metrics), match: entries(match), intervalMs: Number(interval.value) };
  const complete = name && !exists && interval.value;

  // The request replaces the subscription, so the fields that were not edited get their current values.
  const withCurrent = async () => {
    const { subscriptions } = await get<Telemetry>(api(id, "/telemetry"));
    const edits = Object.entries(body).filter(([key, value]) => String(value) !== String(initial[key as keyof typeof body]));
    return { ...body, ...subscriptions.find((s) => s.name === name), ...Object.fromEntries(edits) };
  };

  return (
    <ChangeDialog
      title={initial.name ? `Edit ${initial.name}` : "Create subscription"}
      action={initial.name ? "Save" : "Create"}
      onClose={onClose}
      onDone={onDone}
      fields={["name", "metrics", "match"]}
      change={complete ? { method: "POST", path: api(id, "/telemetry/subscriptions"), body } : undefined}
      finalBody={initial.name ? withCurrent : undefined}
    >
      {(dryRun) => (
        <>
          {!initial.name && (
            <Field label="Name" error={exists ? "A subscription with this name exists." : fieldError(dryRun, "name")}>
              <TrimmedInput data-first value={name} onChange={setName} />
            </Field>
          )}
          <Field
            label="Metrics"
            hint="Prefixes separated by commas, such as org.apache.kafka.producer., or * for all"
            error={fieldError(dryRun, "metrics")}
          >
            <input className="input" autoComplete="off" value={metrics} onChange={(e) => setMetrics(e.target.value)} />
          </Field>
          <Field
            label="Clients"
            hint="Patterns separated by commas, such as client_id=orders-.*, client_software_name=librdkafka. Empty for all clients."
            error={fieldError(dryRun, "match")}
          >
            <input className="input" autoComplete="off" value={match} onChange={(e) => setMatch(e.target.value)} />
          </Field>
          <TextField label="Interval (ms)" hint="From 100 to 3600000. Clients push at least every five minutes." input={interval} />
        </>
      )}
    </ChangeDialog>
  );
}
