import { EngineError } from '@quorate/kv';
import type { MemberId } from '@quorate/raft';
import { isStateDamage, ReplicaError } from '@quorate/replica';
import { StorageError } from '@quorate/storage';
import type { Report } from '../cluster/run-observer.ts';
import type { ProcessEnd, SimulatedMember } from '../cluster/simulated-member.ts';
import type { InjectedFaults } from '../faults/fault-injector.ts';

/**
 * Checks why a process could not start or stopped itself. That is allowed only with a typed error, and only if its
 * fault was injected. If the log is damaged, the member is lost.
 */
export function judgeProcessEnd(
  member: { readonly identity: Pick<SimulatedMember['identity'], 'id' | 'name'> },
  { stage, error }: ProcessEnd,
  injected: InjectedFaults,
  report: Report,
  isMember: (id: MemberId) => boolean,
): 'restart' | 'lost' {
  if (error instanceof StorageError) {
    if (injected.damaged && damageCodes.has(error.code)) {
      return 'lost';
    }
    if (isExplained(error, injected)) {
      return 'restart';
    }
  }
  if (error instanceof ReplicaError && error.code === 'removed' && !isMember(member.identity.id)) {
    return 'lost';
  }
  if (isStateDamage(error) && injected.stateDamage) {
    return 'restart';
  }
  // The file that represents an engine is on the simulated disk.
  if (error instanceof EngineError && (injected.engineErrors || injected.diskErrors)) {
    return 'restart';
  }
  report({
    property: 'member-failure',
    explanation: `${member.identity.name} ended itself while ${stage}: ${error.stack ?? error.message}`,
  });
  return 'lost';
}

/** Whether an injected fault can have caused the error, so that the member may start again. */
function isExplained({ code, offset }: StorageError, injected: InjectedFaults): boolean {
  if (code === 'damaged') return injected.misdirectedReads;
  // An offset means that no operation failed: recovery read the end of the log twice, and got different bytes.
  if (code === 'disk-failed' && offset !== null) return injected.misdirectedReads || injected.damaged;
  return injected.diskErrors && diskErrorCodes.has(code);
}

/** The errors that a changed bit can cause, depending on its position. */
const damageCodes: ReadonlySet<string> = new Set([
  'damaged',
  'newer-format',
  'wrong-cluster',
  'wrong-member',
]);
const diskErrorCodes: ReadonlySet<string> = new Set(['disk-full', 'disk-failed']);
