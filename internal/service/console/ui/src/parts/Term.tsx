import { type ReactNode, useId, useRef } from "react";
import { Link } from "wouter";
import { to, useCluster } from "../lib/cluster.ts";
import { glossary, type TermName } from "../lib/glossary.ts";
import css from "./Term.module.css";

/** A glossary term that opens a popover with its definition, related configs and tutorial step. */
export function Term({ name, children }: { name: TermName; children?: ReactNode }) {
  const term = glossary[name];
  const cluster = useCluster();
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const popover = useRef<HTMLDivElement>(null);

  const open = () => {
    const anchor = button.current!.getBoundingClientRect();
    const box = popover.current!;
    box.showPopover(); // a hidden popover has no size to measure
    box.style.left = `${Math.max(8, Math.min(anchor.left, innerWidth - box.offsetWidth - 8))}px`;
    const below = anchor.bottom + 6;
    const above = Math.max(8, anchor.top - box.offsetHeight - 6);
    box.style.top = `${below + box.offsetHeight > innerHeight ? above : below}px`;
  };

  return (
    <>
      <button ref={button} type="button" className={css.term} aria-haspopup="dialog" aria-controls={id} onClick={open}>
        {children ?? term.title}
      </button>
      <div ref={popover} id={id} popover="auto" className={css.pop} role="dialog" aria-label={term.title}>
        <p className={css.name}>{term.title}</p>
        <p>{term.text}</p>
        {term.keys.length > 0 && (
          <p className="muted">
            Related configs: <code>{term.keys.join(", ")}</code>
          </p>
        )}
        {term.step && (
          <p>
            <Link href={`${to.cluster(cluster.id, "learn")}?step=${term.step}`}>Open the tutorial</Link>
          </p>
        )}
      </div>
    </>
  );
}
