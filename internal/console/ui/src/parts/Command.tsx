import { useId, useRef, useState } from "react";
import { ApiError } from "../api/client.ts";
import { toast } from "../lib/toast.ts";
import css from "./Command.module.css";
import { Icon } from "./Icon.tsx";

/** Copies a text, which may have to be fetched first; the label says for a moment that it has. */
export function CopyButton({ text, label = "Copy" }: { text: string | (() => Promise<string>); label?: string }) {
  const [done, setDone] = useState(false);
  const copy = async () => {
    let whole: string;
    try {
      whole = typeof text === "string" ? text : await text();
    } catch (e) {
      return toast("bad", `It was not copied: ${ApiError.of(e).message}`);
    }
    await write(whole);
    setDone(true);
    setTimeout(() => setDone(false), 1500);
  };
  return (
    <button type="button" className="btn quiet small" onClick={() => void copy()} aria-label={done ? "Copied" : label} title={label}>
      <Icon name={done ? "good" : "copy"} size={14} />
    </button>
  );
}

async function write(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    copyBySelection(text); // a page without https has no clipboard
  }
}

function copyBySelection(text: string): void {
  const area = document.createElement("textarea");
  area.value = text;
  (document.querySelector("dialog[open]") ?? document.body).append(area);
  area.select();
  document.execCommand("copy");
  area.remove();
}

/** A text to be typed elsewhere, such as an address or the next step of the tour. */
export function CommandLine({ text }: { text: string }) {
  if (!text) return null;
  return (
    <div className={css.command}>
      <Icon name="terminal" />
      <code className={css.text}>{text}</code>
      <CopyButton text={text} label="Copy the command" />
    </div>
  );
}

/** The command line that does the same as the page: a click copies it and shows what was copied. */
export function Command({ text }: { text: string }) {
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const shown = useRef<HTMLDivElement>(null);
  if (!text) return null;
  const click = async () => {
    const box = shown.current!;
    const { top, bottom, left } = button.current!.getBoundingClientRect();
    box.showPopover();
    box.style.left = `${Math.max(8, Math.min(left, innerWidth - box.offsetWidth - 8))}px`;
    box.style.top = `${bottom + box.offsetHeight + 12 < innerHeight ? bottom + 4 : Math.max(8, top - box.offsetHeight - 4)}px`;
    await write(text);
  };
  return (
    <>
      <button ref={button} type="button" className={`btn quiet small ${css.copy}`} aria-controls={id} onClick={() => void click()}>
        <Icon name="terminal" size={14} /> Copy as command
      </button>
      <div ref={shown} id={id} popover="auto" role="group" aria-label="The command" className={`popover ${css.shown}`}>
        <p className={css.copied} role="status">
          <Icon name="good" size={14} /> Copied
        </p>
        <code className={css.text}>{text}</code>
      </div>
    </>
  );
}
