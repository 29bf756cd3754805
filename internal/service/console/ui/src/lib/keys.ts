import { useEffect } from "react";

/** Returns whether the target of a key event is an editable element. */
export function typing(target: EventTarget | null): boolean {
  return target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName));
}

/**
 * Registers global keyboard shortcuts. A shortcut is a key ("/"), a sequence ("g t"), or a key with Ctrl or Cmd
 * ("mod+k"). Only the last kind works while an input has focus.
 */
export function useKeys(shortcuts: Record<string, () => void>): void {
  // The effect has no dependency list, because shortcuts is a new object on each render.
  useEffect(() => {
    let previousKey = "";
    let previousTime = 0;

    const onKey = (e: KeyboardEvent) => {
      const mod = e.ctrlKey || e.metaKey;
      if (e.altKey) return;
      if (!mod && (typing(e.target) || document.querySelector("dialog[open]"))) return;

      const sequence = e.timeStamp - previousTime < 1000 ? `${previousKey} ${e.key}` : "";
      const run = mod ? shortcuts[`mod+${e.key.toLowerCase()}`] : (shortcuts[sequence] ?? shortcuts[e.key]);
      previousKey = e.key;
      previousTime = e.timeStamp;

      if (!run) return;
      e.preventDefault();
      run();
    };

    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  });
}

/** Focuses the page's search box, if there is one. */
export function focusSearch(): void {
  document.querySelector<HTMLInputElement>("input[type=search]")?.focus();
}
