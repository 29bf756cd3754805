/** An operation that sets or removes the value at a JSON path. */
export interface Op {
  path: (string | number)[];
  value?: unknown;
  remove?: boolean;
}

/** Applies operations without mutating data. Unchanged subtrees are shared with the result. */
export function applyOps(data: unknown, ops: Op[]): unknown {
  return ops.reduce((result, op) => applyOp(result, op, 0), data);
}

function applyOp(data: unknown, op: Op, depth: number): unknown {
  if (depth === op.path.length) return op.value;

  const name = op.path[depth]!;
  const isLast = depth === op.path.length - 1;
  if (Array.isArray(data)) {
    const copy = [...(data as unknown[])];
    if (isLast && op.remove) copy.splice(Number(name), 1);
    else copy[Number(name)] = applyOp(copy[Number(name)], op, depth + 1);
    return copy;
  }

  const copy = { ...(data as Record<string, unknown>) };
  if (isLast && op.remove) delete copy[name];
  else copy[name] = applyOp(copy[name], op, depth + 1);
  return copy;
}
