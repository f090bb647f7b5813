import type { ValueCheck } from '../options/option-names.ts';
import { describeArgument, QuorateError } from '../quorate-error.ts';

/** Why a value is not the id of a lease, or null. An id that has come through JSON is a number or its decimal text. */
function leaseIdProblem(id: unknown): string | null {
  if (typeof id === 'bigint' || Number.isSafeInteger(id)) return null;
  if (typeof id === 'string' && /^-?\d+$/.test(id)) return null;
  return `must be the id of a lease, such as lease.id, got ${describeArgument(id)}`;
}

/** The rule of a write's option `lease`. It accepts false, so that `lease: isTemporary && id` works. */
export const leaseId: ValueCheck = {
  findNestedProblem: (where, path, value) => {
    const problem = value === false ? null : leaseIdProblem(value);
    return problem && `${where}: ${path} ${problem}`;
  },
};

/** Throws `invalid-argument` if the argument that `subject` names is not the id of a lease. */
export function checkLeaseId(subject: string, id: unknown): void {
  const problem = leaseIdProblem(id);
  if (problem !== null) throw new QuorateError('invalid-argument', `${subject} ${problem}`);
}
