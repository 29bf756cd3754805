import { Fragment, useState } from "react";
import { useConnect } from "../../lib/bootstrap.ts";
import { CopyButton } from "../../parts/Command.tsx";
import { Section, Show } from "../../parts/Page.tsx";
import css from "./Overview.module.css";

/** Bootstrap addresses and client snippets for the cluster. */
export function ConnectCard() {
  const loaded = useConnect();
  const [selected, setSelected] = useState<string>();

  return (
    <Section title="Connect a client">
      <Show of={loaded}>
        {(connect) => {
          const snippet = connect.snippets.find((s) => s.id === selected) ?? connect.snippets[0];
          return (
            <>
              <dl className={css.addresses}>
                {connect.addresses.map(({ servers, clients }) => (
                  <Fragment key={servers}>
                    <dt>{clients}</dt>
                    <dd>
                      <code>{servers}</code> <CopyButton text={servers} label={`Copy ${servers}`} />
                    </dd>
                  </Fragment>
                ))}
              </dl>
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
              <details className="muted">
                <summary>Advertised listeners</summary>
                {connect.advertised.map(({ broker, host, port, note }) => (
                  <p key={`${host}:${port}`}>
                    Broker {broker} advertises{" "}
                    <code>
                      {host}:{port}
                    </code>
                    . {note}
                  </p>
                ))}
              </details>
            </>
          );
        }}
      </Show>
    </Section>
  );
}
