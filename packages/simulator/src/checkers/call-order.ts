import type { Violation } from '../cluster/run-observer.ts';

/** A write that has succeeded. `revision` is null if its answer has none. */
export type BurstWrite = {
  readonly call: string;
  readonly effect: number | 'delete' | 'increment';
  readonly revision: number | null;
};

/** Writes of one client to a key of its own, in the order of the calls, and the number in the key before and after them. */
export type Burst = {
  readonly key: string;
  readonly before: number | null;
  readonly writes: readonly BurstWrite[];
  readonly after: number | null;
};

/** Checks that revisions never fall from call to call, and that the key ends as if each write had been awaited. */
export function checkCallOrder({ key, before, writes, after }: Burst): Violation | null {
  let expected = before;
  for (const { effect } of writes) {
    if (effect === 'increment') expected = (expected ?? 0) + 1;
    else expected = effect === 'delete' ? null : effect;
  }
  const revisions = writes.flatMap(({ revision }) => revision ?? []);
  const isRising = revisions.every((revision, index) => revision >= (revisions[index - 1] ?? 0));
  if (isRising && after === expected) return null;
  const calls = writes.map(({ call, effect, revision }) => `${call} (${effect}, revision ${revision})`);
  return {
    property: 'call-order',
    explanation: `${key} was ${before}, and is ${after} after the calls ${calls.join(', ')}`,
  };
}
