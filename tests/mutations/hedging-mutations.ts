import { type Mutation, simulate, tests } from './mutation.ts';

const client = 'packages/client/src';
const hedger = `${client}/endpoints/hedger.ts`;
const health = `${client}/endpoints/route-health.ts`;

function mutation(
  name: string,
  fault: string,
  file: string,
  find: string,
  replace: string,
  test = 'hedger',
): Mutation {
  return {
    name,
    fault,
    edits: [{ file, find, replace }],
    detectors: [tests(`${client}/endpoints/${test}.test.ts`)],
  };
}

/** Faults in what the client does about a silent member. */
export const hedgingMutations: readonly Mutation[] = [
  mutation(
    'copy-without-session',
    'the client copies a write that has no client session, so it takes effect twice',
    `${client}/endpoints/race.ts`,
    "request.kind === 'write' ? 0 : copiesMax",
    'copiesMax',
  ),
  mutation(
    'long-call-copied',
    'the client copies calls that rightly take long',
    `${client}/calls/sender.ts`,
    ' && promptMethods.has(request.path)',
    '',
  ),
  mutation(
    'open-copy-forgotten',
    'the client says that a write had no effect although a copy of it may have',
    `${client}/calls/sender.ts`,
    'if (hasOpenCopy) {',
    'if (hasOpenCopy && call.signal === null) {',
  ),
  mutation(
    'refused-copy-decides',
    'the refusal of a copy ends a write that another member may still execute',
    hedger,
    "error.outcome === 'none' && refusesAllAttempts.has(error.code)",
    "error.outcome === 'none'",
  ),
  {
    name: 'limit-of-one-member-decides',
    fault: 'a member with a lower limit refuses a copy, and the client says that the write had no effect',
    edits: [
      {
        file: `${client}/transport/call-failure.ts`,
        find: '// No member takes such a request.',
        replace: "'too-many-operations',",
      },
    ],
    detectors: [
      simulate(20, '--member-limits', '--counters', '--members', '3', '--faults', 'pause,stutter,reset'),
      tests(`${client}/endpoints/hedger.test.ts`),
    ],
  },
  mutation(
    'copies-without-budget',
    'the client goes on sending copies that do not help',
    `${client}/endpoints/hedge-limits.ts`,
    'if (this.#budget < 1) return false;',
    '',
  ),
  mutation(
    'many-trials-at-once',
    'the client copies several requests of a member before it knows that a copy helps',
    hedger,
    'route.health.noteTrial(race);',
    '',
  ),
  mutation(
    'answering-member-proven-silent',
    'one quick copy moves all requests away from a member that is only busy',
    health,
    'if (this.#answeredTick < overdueTick) ',
    '',
  ),
  mutation(
    'delay-not-learnt',
    'the client copies as early in a slow cluster as in a quick one',
    `${client}/endpoints/hedge-limits.ts`,
    'learningRate * (ticks - this.#usualTicks)',
    '-learningRate * this.#usualTicks',
  ),
  mutation(
    'silent-member-still-chosen',
    'new calls go to a member whose answers are overdue',
    `${client}/endpoints/endpoint-set.ts`,
    "first.health.state === 'healthy'",
    "first.health.state !== 'failing'",
  ),
  mutation(
    'recovered-member-avoided',
    'the client never returns to a member that was silent',
    hedger,
    'if (leg.overdueTick !== null) route.health.noteOverdueEnded();',
    '',
  ),
  mutation(
    'given-lease-discarded',
    'the late answer of a copy makes the client revoke a lease that its program uses',
    `${client}/endpoints/hedged-methods.ts`,
    " && kind === 'read'",
    '',
  ),
  mutation(
    'useless-connection-kept',
    'the client stays with a member that is cut off behind a balancer',
    `${client}/endpoints/health-tracker.ts`,
    'this.#repair.suspect(route);',
    '',
    'route-repair',
  ),
  mutation(
    'connection-storm',
    'the client connects after every failure during an outage',
    `${client}/endpoints/route-repair.ts`,
    'await this.#pauses.wait(waitMs);',
    ';',
    'route-repair',
  ),
  mutation(
    'serving-connection-replaced',
    'a slow request makes the client replace a good connection',
    `${client}/endpoints/route-repair.ts`,
    'route.health.noteProbe(found);',
    '',
    'route-repair',
  ),
  mutation(
    'replaced-connection-closed-early',
    'the calls on a replaced connection are broken off',
    `${client}/endpoints/route.ts`,
    'if (this.#users === 0) this',
    'this',
    'route-repair',
  ),
  mutation(
    'replaced-connection-leaks',
    'a replaced connection stays open',
    `${client}/endpoints/hedger.ts`,
    'route.release();',
    '',
    'route-repair',
  ),
  mutation(
    'order-trusted-to-proxy',
    'expiring puts to one key pass a proxy together, and reach different members',
    `${client}/calls/prepared-call.ts`,
    '!this.isOperation && route.connection.spreadsCalls === true',
    'false',
    'route-repair',
  ),
  mutation(
    'silent-watch-kept',
    'a watch stays with a hung member behind a proxy',
    `${client}/keys/watch/stream-monitor.ts`,
    'if (ticks >= silentTicks || isOutdated) onSilence();',
    '',
    'route-repair',
  ),
  mutation(
    'followed-without-tls',
    'a client with TLS follows a member without it',
    `${client}/endpoints/discovery.ts`,
    '(isSecure || !needsTls)',
    'true',
    'discovery',
  ),
];
