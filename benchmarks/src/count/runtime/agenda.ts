/** If it returns a promise, no other task starts before that resolves. */
export type Task = () => Promise<void> | void;

type Entry = { readonly dueMs: number; readonly task: Task };

/** A clock, and the tasks that wait for it. Tasks that are due at the same time leave in the order of their arrival. */
export class Agenda {
  /** In the order in which they leave. */
  readonly #entries: Entry[] = [];
  #nowMs = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Returns a function that cancels the task. */
  add(task: Task, delayMs = 0): () => void {
    const entry = { dueMs: this.#nowMs + delayMs, task };
    this.#entries.splice(this.#entries.findLastIndex(({ dueMs }) => dueMs <= entry.dueMs) + 1, 0, entry);
    return () => {
      const index = this.#entries.indexOf(entry);
      if (index >= 0) this.#entries.splice(index, 1);
    };
  }

  /** Takes the next task and advances the clock to it. If none is due by `limitMs`, advances to that and returns null. */
  take(limitMs: number): Task | null {
    const [next] = this.#entries;
    if (next === undefined || next.dueMs > limitMs) {
      this.#nowMs = Math.max(this.#nowMs, limitMs);
      return null;
    }
    this.#entries.shift();
    this.#nowMs = next.dueMs;
    return next.task;
  }
}
