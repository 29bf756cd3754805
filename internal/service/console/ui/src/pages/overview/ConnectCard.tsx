import { useState } from "react";
import { Link } from "wouter";
import { get } from "../../api/client.ts";
import type { Connect } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { CommandLine, CopyButton } from "../../parts/Command.tsx";
import { Section, Show } from "../../parts/Page.tsx";
import css from "./Overview.module.css";

/** Bootstrap addresses and client snippets for the cluster. */
export function ConnectCard({ firstRun }: { firstRun: boolean }) {
  const { id } = useCluster();
  const loaded = useLoad(`connect/${id}`, (signal) => get<Connect>(api(id, "/connect"), {}, signal));
  const [selected, setSelected] = useState("host");

  return (
    <Section
      title={firstRun ? "Welcome. Connect your first client" : "Connect a client"}
      aside={
        firstRun && (
          <span className="muted">
            or <Link href={to.cluster(id, "learn")}>open the tutorial</Link>
          </span>
        )
      }
    >
      <Show of={loaded}>
        {(connect) => {
          const snippet = connect.snippets.find((s) => s.id === selected) ?? connect.snippets[0];
          return (
            <>
              <CommandLine text={connect.bootstrap} />
              {connect.advertised.map((address) => (
                <p key={`${address.host}:${address.port}`} className="muted">
                  Broker {address.broker} advertises{" "}
                  <code>
                    {address.host}:{address.port}
                  </code>
                  . {address.note}
                </p>
              ))}
              <div className="choices" role="group" aria-label="Client">
                {connect.snippets.map((choice) => (
                  <button
                    key={choice.id}
                    type="button"
                    className="btn small"
                    aria-pressed={choice.id === snippet?.id}
                    onClick={() => setSelected(choice.id)}
                  >
                    {choice.title}
                  </button>
                ))}
              </div>
              {snippet && (
                <div className={css.snippetBox}>
                  <pre className={css.snippet} tabIndex={0} aria-label={`${snippet.title} snippet`}>
                    {snippet.text}
                  </pre>
                  <span className={css.snippetCopy}>
                    <CopyButton text={snippet.text} label="Copy snippet" />
                  </span>
                </div>
              )}
            </>
          );
        }}
      </Show>
    </Section>
  );
}
