import type { BulkResult } from "../api/types.ts";
import { plural } from "../lib/format.ts";
import { type Change, ChangeDialog } from "./ChangeDialog.tsx";
import { ItemResults } from "./ItemResults.tsx";

interface Props {
  /** "topic" or "group". */
  noun: string;
  names: string[];
  change: Change;
  /** Describes the data that will be lost. */
  warning: string;
  onClose: () => void;
  onDone: () => void;
}

/** Deletes several topics or groups. It previews the result for each and stays open if any deletion fails. */
export function BulkDelete({ noun, names, change, warning, onClose, onDone }: Props) {
  return (
    <ChangeDialog<BulkResult>
      title={`Delete ${plural(names.length, noun)}`}
      action="Delete"
      danger
      confirm={names.length === 1 ? names[0] : String(names.length)}
      change={change}
      onClose={onClose}
      onDone={onDone}
      items={{ noun, done: "deleted" }}
    >
      {(dryRun) => {
        const deletable = dryRun.result?.results.filter((r) => r.ok) ?? names.map((name) => ({ name, ok: true }));
        return (
          <>
            <p>{warning}</p>
            {deletable.length > 0 && <ItemResults label={`Selected ${noun}s`} results={deletable} good="will be deleted" />}
          </>
        );
      }}
    </ChangeDialog>
  );
}
