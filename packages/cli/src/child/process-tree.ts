import type { ProcessRow, ProcessTable } from './process-table.ts';

/** The process of a command. */
export type Root = {
  readonly id: number;
  /** The id of this process, which has started it. */
  readonly parentId: number;
  /** Random text in its environment, which no other command has. */
  readonly mark: string;
  /** False once its exit status has been collected. Until then, no other process can get its id. */
  isRunning(): boolean;
};

/**
 * Finds the processes that a command has started.
 *
 * A process group would name them at once. But Node.js makes one only together with a session, which takes the terminal from the
 * command, and hides the command from a supervisor that kills our group. Programs such as `timeout` also leave their group.
 *
 * So a process belongs to the tree if it is the root, if its parent belongs to it, or if an earlier listing has found it there.
 * An orphan that no listing has seen in time is recognized by the mark in its environment.
 */
export class ProcessTree {
  readonly #table: ProcessTable;
  readonly #root: Root;
  /** The start times of the processes in the last listing of the tree, by id. */
  #known = new Map<number, number>();

  constructor(table: ProcessTable, root: Root) {
    this.#table = table;
    this.#root = root;
  }

  /** Notes the present descendants, so that they are still found when their parents have ended. */
  async remember(): Promise<void> {
    this.#select(await this.#table.list());
  }

  /** Lists the processes of the tree, parents before their children. */
  async list(): Promise<readonly ProcessRow[]> {
    const rows = await this.#table.list();
    this.#select(rows);
    for (const { id, startMs } of this.#possibleOrphans(rows)) {
      if (await this.#table.hasInherited(id, this.#root.mark)) this.#known.set(id, startMs);
    }
    // The caller sends signals to these ids, so they must be fresh.
    return this.#select(await this.#table.list());
  }

  #select(rows: readonly ProcessRow[]): ProcessRow[] {
    const root = this.#root;
    const isRoot = ({ id, parentId }: ProcessRow): boolean =>
      id === root.id && parentId === root.parentId && root.isRunning();
    const found = new Set(rows.filter((row) => isRoot(row) || this.#known.get(row.id) === row.startMs));
    const children = Map.groupBy(rows, (row) => row.parentId);
    for (const parent of found) {
      for (const child of children.get(parent.id) ?? []) {
        // A listing is not atomic: an older process was the child of an earlier owner of this id.
        if (child.startMs >= parent.startMs) found.add(child);
      }
    }
    this.#known = new Map([...found].map(({ id, startMs }) => [id, startMs]));
    const ordered = new Set([...found].filter(({ parentId }) => !this.#known.has(parentId)));
    for (const parent of ordered) {
      for (const child of children.get(parent.id) ?? []) if (found.has(child)) ordered.add(child);
    }
    return [...ordered.union(found)];
  }

  /**
   * The system gives an orphan to process 1 or to another of its ancestors. A process with any other parent is not ours, even if
   * somebody has copied the mark to it.
   */
  #possibleOrphans(rows: readonly ProcessRow[]): ProcessRow[] {
    const byId = new Map(rows.map((row) => [row.id, row]));
    const self = byId.get(this.#root.parentId);
    if (self === undefined) return [];
    const adopters = new Set([self.id, 1]);
    for (const id of adopters) adopters.add(byId.get(id)?.parentId ?? 1);
    adopters.delete(0);
    return rows.filter(
      ({ id, parentId, startMs }) =>
        startMs >= self.startMs && adopters.has(parentId) && !adopters.has(id) && !this.#known.has(id),
    );
  }
}
