import type { Violation } from '../cluster/run-observer.ts';
import type { Burst } from '../workload/burst-writer.ts';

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
