export type UndoProblem =
  /** A file could not be read or written. The cause says why. */
  | { readonly code: 'scratch' | 'journal'; readonly path: string }
  /** An unfinished undo of the prefix goes to `revision`, and the request may or may not mean it. */
  | { readonly code: 'other-time' | 'other-options'; readonly revision: number }
  /** The cluster takes no write of this size. All other keys were written. */
  | { readonly code: 'too-large'; readonly key: Uint8Array; readonly bytes: number };

/** A failure of an undo that is no answer of the cluster. The caller puts `problem` into words. */
export class UndoError extends Error {
  readonly problem: UndoProblem;

  constructor(problem: UndoProblem, cause?: unknown) {
    super(`the undo failed: ${problem.code}`, { cause });
    this.problem = problem;
  }
}
