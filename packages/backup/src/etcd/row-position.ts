// etcd numbers the rows of a revision from 0, and its HashKV covers these numbers. After a compaction some are missing, so
// they cannot be counted anew. Quorate's positions carry them: the import skips a position for each missing number.

/** A record's position in Quorate, with the revision and the number (`sub`) of its row in etcd. */
export type RowPosition = { readonly position: number; readonly revision: number; readonly sub: number };

export const beforeFirstRow: RowPosition = { position: 0, revision: 0, sub: 0 };

/** The position of the row that follows `last`, on the way in. */
export function positionOfRow(last: RowPosition, revision: number, sub: number): number {
  return last.position + (revision === last.revision ? sub - last.sub : sub + 1);
}

/**
 * The number of the row that follows `last`, on the way out. A compaction in Quorate leaves gaps between positions too. Then
 * a revision's numbers begin above 0, as they may in etcd.
 */
export function subOfRecord(last: RowPosition, revision: number, position: number): number {
  return position - last.position + (revision === last.revision ? last.sub : -1);
}
