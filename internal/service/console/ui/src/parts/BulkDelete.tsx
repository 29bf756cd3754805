import { useState } from "react";
import type { BulkResult } from "../api/types.ts";
import { plural } from "../lib/format.ts";
import { type Change, ChangeDialog } from "./ChangeDialog.tsx";
import { Dialog, DialogButtons } from "./Dialog.tsx";
import { ItemResults } from "./ItemResults.tsx";
import { Note } from "./Status.tsx";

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
export function BulkDelete({ noun, names: selected, change, warning, onClose, onDone }: Props) {
  const [names] = useState(selected); // the selection changes after deletion
  const [result, setResult] = useState<BulkResult>(); // set only if a deletion failed

  if (result) {
    return (
      <Dialog title={`Delete ${plural(names.length, noun)}`} onClose={onClose}>
        <Note level="warning">{result.message}</Note>
        <ItemResults label={`Result for each ${noun}`} results={result.results} good="deleted" />
        <DialogButtons>
          <button type="button" className="btn primary" data-first onClick={onClose}>
            Close
          </button>
        </DialogButtons>
      </Dialog>
    );
  }

  const showFailuresOrClose = (r: BulkResult) => {
    onDone();
    if (r.results.some((i) => !i.ok)) setResult(r);
    else onClose();
  };

  return (
    <ChangeDialog<BulkResult>
      title={`Delete ${plural(names.length, noun)}`}
      action="Delete"
      danger
      confirm={names.length === 1 ? names[0] : String(names.length)}
      change={change}
      onClose={onClose}
      onDone={showFailuresOrClose}
      keepOpen
    >
      {(dryRun) => (
        <>
          <p>{warning}</p>
          {dryRun.result?.results.some((r) => !r.ok) && <Note level="warning">{dryRun.result.message}</Note>}
          <ItemResults
            label={`Selected ${noun}s`}
            results={dryRun.result?.results ?? names.map((name) => ({ name, ok: true }))}
            good="will be deleted"
          />
        </>
      )}
    </ChangeDialog>
  );
}
