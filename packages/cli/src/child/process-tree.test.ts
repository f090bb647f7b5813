import assert from 'node:assert/strict';
import test from 'node:test';
import type { ProcessRow, ProcessTable } from './process-table.ts';
import { ProcessTree } from './process-tree.ts';
import { stopTree } from './stop-tree.ts';

type Traits = {
  readonly isMarked?: boolean;
  readonly handlesInterrupt?: boolean;
  readonly survives?: readonly NodeJS.Signals[];
};

/** Process 10 is a shell, 20 is `quorate`, and 30 is its command. */
class SimulatedSystem implements ProcessTable {
  readonly processes = new Map<number, ProcessRow & Traits>();
  readonly sent: string[] = [];
  readonly told: string[] = [];
  readonly tree: ProcessTree;
  /** What happens at a time. */
  readonly plan = new Map<number, () => void>();
  #nowMs = -5_000;
  #isRootRunning = true;

  constructor(root: Traits = {}) {
    this.start(1, 0).start(10, 1).start(20, 10).start(30, 20, root);
    this.#nowMs = -1_000;
    this.tree = new ProcessTree(this, {
      id: 30,
      parentId: 20,
      mark: 'm',
      isRunning: () => this.#isRootRunning,
    });
  }

  start(id: number, parentId: number, traits: Traits = {}, startMs = this.#nowMs): this {
    this.processes.set(id, { id, parentId, startMs, ...traits });
    return this;
  }

  end(id: number): this {
    this.processes.delete(id);
    if (id === 30) this.#isRootRunning = false;
    for (const each of this.processes.values()) {
      if (each.parentId === id) this.processes.set(each.id, { ...each, parentId: 1 });
    }
    return this;
  }

  async list(): Promise<readonly ProcessRow[]> {
    return [...this.processes.values()];
  }

  async hasInherited(id: number): Promise<boolean> {
    return this.processes.get(id)?.isMarked === true;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  signal(id: number, signal: NodeJS.Signals): void {
    if (signal === 'SIGCONT') return;
    this.sent.push(`${this.#nowMs} ${signal} ${id}`);
    if (this.processes.get(id)?.survives?.includes(signal) !== true) this.end(id);
  }

  async ids(): Promise<number[]> {
    return (await this.tree.list()).map(({ id }) => id);
  }

  stop(
    mayBeCleaningUp = false,
    interruptedRoot?: number,
    lost?: AbortSignal,
    stepMs?: number,
  ): Promise<void> {
    this.#nowMs = 0;
    const pause = async (delayMs: number): Promise<void> => {
      this.#nowMs += delayMs;
      this.plan.get(this.#nowMs)?.();
    };
    const time = { nowMs: () => this.#nowMs, pause };
    const tell = (message: string): void => void this.told.push(message);
    return stopTree({
      tree: this.tree,
      table: this,
      graceMs: 1_000,
      stepMs,
      mayBeCleaningUp,
      interruptedRoot,
      ...(lost && { root: 30, lost }),
      time,
      tell,
    });
  }
}

const stubborn: Traits = { survives: ['SIGTERM'] };

test('a tree has the descendants, and orphans that were seen before or have the mark', async () => {
  const system = new SimulatedSystem().start(5, 31).start(31, 30).start(32, 30).start(33, 32);
  await system.tree.remember();
  system.end(32).start(40, 1, { isMarked: true }).start(41, 40);
  assert.deepEqual(await system.ids(), [30, 33, 40, 31, 41, 5]);
});

test('a tree has no process that the command has not started', async () => {
  const system = new SimulatedSystem().start(31, 30);
  await system.tree.remember();
  // A neighbour in the pipeline, an orphan of somebody else, and the service of an earlier command.
  system.start(21, 10).start(50, 1).start(51, 20);
  // The mark was copied to the child of an unrelated process, and to an older process.
  system.start(52, 50, { isMarked: true }).start(53, 1, { isMarked: true }, -6_000);
  // Its parent was an earlier process 31.
  system.start(54, 31, {}, -2_000);
  assert.deepEqual(await system.ids(), [30, 31]);
  system.end(30).end(31).start(30, 20, {}, -500).start(31, 1, {}, -500).start(55, 31, {}, -400);
  assert.deepEqual(await system.ids(), []);
});

test('a stop sends SIGTERM once, parents first, and SIGKILL after the grace period', async () => {
  const system = new SimulatedSystem().start(31, 30, stubborn).start(32, 31);
  await system.stop();
  assert.deepEqual(system.sent, ['0 SIGTERM 30', '0 SIGTERM 31', '0 SIGTERM 32', '1000 SIGKILL 31']);
  assert.deepEqual(system.told, ['the command has not ended after SIGTERM: killing process 31']);
});

test('a stop leaves a cleanup alone while its parent runs', async () => {
  const system = new SimulatedSystem(stubborn);
  system.plan.set(50, () => system.start(31, 30)).set(800, () => system.end(30));
  await system.stop();
  assert.deepEqual(system.sent, ['0 SIGTERM 30', '800 SIGTERM 31']);
});

test('a process that a trap for the same signal may have started gets half of the grace period', async () => {
  const system = new SimulatedSystem(stubborn).start(31, 30).start(32, 30, {}, -10);
  await system.stop(true);
  assert.deepEqual(system.sent, ['0 SIGTERM 30', '0 SIGTERM 31', '500 SIGTERM 32', '1000 SIGKILL 30']);
});

test('after Ctrl-C, a descendant that handles it gets half of the grace period', async () => {
  const handles = { handlesInterrupt: true };
  const system = new SimulatedSystem(handles)
    .start(31, 30, handles)
    .start(32, 30, { handlesInterrupt: false });
  await system.stop(true, 30);
  assert.deepEqual(system.sent, ['0 SIGTERM 30', '0 SIGTERM 32', '500 SIGTERM 31']);
});

test('a stop waits for a process that cannot be killed, and says so once', async () => {
  const system = new SimulatedSystem().start(31, 30, { survives: ['SIGTERM', 'SIGKILL'] });
  system.plan.set(60_000, () => system.end(31));
  await system.stop();
  assert.equal(system.nowMs(), 60_000);
  assert.deepEqual(system.told.slice(1), ['cannot kill process 31: waiting for the end']);
});

test('while the lock is held, the descendants are stopped only after the command', async () => {
  const system = new SimulatedSystem(stubborn).start(31, 30).start(32, 30);
  system.plan.set(800, () => system.end(31).end(30));
  await system.stop(true, undefined, new AbortController().signal);
  assert.deepEqual(system.sent, ['0 SIGTERM 30', '800 SIGTERM 32']);
});

test('only a step that outlasts the grace period gets one of its own', async () => {
  const system = new SimulatedSystem(stubborn).start(31, 30);
  await system.stop(true, undefined, new AbortController().signal);
  assert.deepEqual(system.sent, ['0 SIGTERM 30', '1000 SIGTERM 31', '2000 SIGKILL 30']);
  const alone = new SimulatedSystem(stubborn);
  await alone.stop(true, undefined, new AbortController().signal);
  assert.deepEqual(alone.sent, ['0 SIGTERM 30', '1050 SIGKILL 30']);
});

test('a loss during a stop ends the step at once', async () => {
  const system = new SimulatedSystem(stubborn);
  const loss = new AbortController();
  system.plan.set(100, () => system.start(31, 30)).set(200, () => loss.abort());
  await system.stop(true, undefined, loss.signal);
  assert.deepEqual(system.sent, ['0 SIGTERM 30', '200 SIGTERM 31', '1000 SIGKILL 30']);
});

test('a step with a time of its own is stopped early and once, with what it has started since', async () => {
  const system = new SimulatedSystem(stubborn).start(31, 30, stubborn);
  system.plan.set(100, () => system.start(32, 31, {}, 100));
  await system.stop(true, undefined, new AbortController().signal, 700);
  assert.deepEqual(system.sent, [
    '0 SIGTERM 30',
    '700 SIGTERM 31',
    '700 SIGTERM 32',
    '2000 SIGKILL 30',
    '2000 SIGKILL 31',
  ]);
});

test('the early end of a step takes no time from a trap', async () => {
  const system = new SimulatedSystem(stubborn).start(31, 30);
  system.plan.set(750, () => system.start(32, 30, {}, 750)).set(1_950, () => system.end(32).end(30));
  await system.stop(true, undefined, new AbortController().signal, 700);
  assert.deepEqual(system.sent, ['0 SIGTERM 30', '700 SIGTERM 31']);
  const cleaning = new SimulatedSystem(stubborn);
  cleaning.plan.set(50, () => cleaning.start(31, 30, {}, 50)).set(950, () => cleaning.end(31).end(30));
  await cleaning.stop(true, undefined, new AbortController().signal, 700);
  assert.deepEqual(cleaning.sent, ['0 SIGTERM 30']);
});
