export type UndoProblem =
  /** A file could not be read or written. The cause says why. */
  | { readonly code: 'scratch' | 'journal'; readonly path: string }
  /** An unfinished undo of the prefix targets `revision`, and it is unclear whether the request should resume it. */
  | { readonly code: 'other-time' | 'other-options'; readonly revision: number }
  /** The cluster refuses a write of this size. All other keys were written. */
  | { readonly code: 'too-large'; readonly key: Uint8Array; readonly bytes: number };

/** A failure of an undo, other than an error from the cluster. The caller turns `problem` into a message. */
export class UndoError extends Error {
  readonly problem: UndoProblem;

  constructor(problem: UndoProblem, cause?: unknown) {
    super(`the undo failed: ${problem.code}`, { cause });
    this.problem = problem;
  }
}
