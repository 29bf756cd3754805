import { useId, useRef, useState } from "react";
import { ApiError } from "../api/client.ts";
import { useCluster } from "../lib/cluster.ts";
import { forContainer } from "../lib/container.ts";
import { change, useSettings } from "../lib/settings.ts";
import { toast } from "../lib/toast.ts";
import css from "./Command.module.css";
import { Check } from "./Field.tsx";
import { Icon } from "./Icon.tsx";

/** Copies text to the clipboard, fetching it first if necessary, and briefly shows a confirmation. */
export function CopyButton({ text, label = "Copy" }: { text: string | (() => Promise<string>); label?: string }) {
  const [copied, setCopied] = useState(false);

  const copy = async () => {
    let whole: string;
    try {
      whole = typeof text === "string" ? text : await text();
    } catch (e) {
      return toast("bad", `Failed to copy: ${ApiError.of(e).message}`);
    }

    await writeClipboard(whole);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  };

  return (
    <button type="button" className="btn quiet small" onClick={() => void copy()} aria-label={copied ? "Copied" : label} title={label}>
      <Icon name={copied ? "good" : "copy"} size={14} />
    </button>
  );
}

async function writeClipboard(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    copyBySelection(text); // the Clipboard API requires HTTPS
  }
}

function copyBySelection(text: string): void {
  const area = document.createElement("textarea");
  area.value = text;
  // An open modal dialog makes the rest of the page inert, so that text there cannot be selected.
  (document.querySelector("dialog[open]") ?? document.body).append(area);
  area.select();
  document.execCommand("copy");
  area.remove();
}

/** Returns a command for the shell that the user has chosen, and a checkbox to choose it if that makes a difference. */
function useShell(command: string, onChange?: (text: string) => void) {
  const { containerServers } = useCluster();
  const { inContainer } = useSettings();
  const adapted = containerServers ? forContainer(command, containerServers) : command;

  const choose = (checked: boolean) => {
    change({ inContainer: checked });
    onChange?.(checked ? adapted : command);
  };

  const choice = adapted !== command && <Check label="Inside a container" checked={inContainer} onChange={choose} />;
  return { text: inContainer ? adapted : command, choice };
}

/** Shows a command or an address with a copy button. */
export function CommandLine(props: { text: string }) {
  const { text, choice } = useShell(props.text);
  if (!text) return null;

  return (
    <div className={css.command}>
      <Icon name="terminal" />
      <code className={css.text}>
        {/* split() puts the captured options at the odd indexes. Their style keeps them on one line. */}
        {text.split(/(--[\w-]+)/).map((part, i) =>
          i % 2 ? (
            <span key={i} className={css.option}>
              {part}
            </span>
          ) : (
            part
          ),
        )}
      </code>
      {choice}
      <CopyButton text={text} label="Copy command" />
    </div>
  );
}

/** A button that copies and displays the command equivalent to the current view or action. */
export function Command(props: { text: string }) {
  // The popover says "Copied", so choosing the other shell copies again.
  const { text, choice } = useShell(props.text, (changed) => void writeClipboard(changed));
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const popover = useRef<HTMLDivElement>(null);

  if (!text) return null;

  const showAndCopy = async () => {
    const box = popover.current!;
    const { top, bottom, left } = button.current!.getBoundingClientRect();
    box.showPopover();
    box.style.left = `${Math.max(8, Math.min(left, innerWidth - box.offsetWidth - 8))}px`;
    const fitsBelow = bottom + box.offsetHeight + 12 < innerHeight;
    box.style.top = `${fitsBelow ? bottom + 4 : Math.max(8, top - box.offsetHeight - 4)}px`;
    await writeClipboard(text);
  };

  return (
    <>
      <button ref={button} type="button" className={`btn quiet small ${css.copy}`} aria-controls={id} onClick={() => void showAndCopy()}>
        <Icon name="terminal" size={14} /> Copy as command
      </button>
      <div ref={popover} id={id} popover="auto" role="group" aria-label="Command" className={`popover ${css.shown}`}>
        <p className={css.copied} role="status">
          <Icon name="good" size={14} /> Copied
        </p>
        <code className={css.text}>{text}</code>
        {choice}
      </div>
    </>
  );
}
