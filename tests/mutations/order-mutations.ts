import { type Mutation, simulate, tests } from './mutation.ts';

const unit = tests('packages/client/src/sessions/write-order.test.ts');
const reserved = tests('packages/adapters/src/reservation.test.ts');
const bursts = simulate(40, '--counters');

/** Faults in the order of one client's writes to a key. */
export const orderMutations: readonly Mutation[] = [
  {
    name: 'range-overtakes-writes',
    fault: 'the deletion of a range has no order with the writes to its keys',
    edits: [
      {
        file: 'packages/client/src/sessions/write-ticket.ts',
        find: 'return this.barrier;',
        replace: 'return null;',
      },
    ],
    detectors: [unit, bursts],
  },
  {
    name: 'retry-overtakes-write',
    fault: 'a retry does not wait for the earlier write to its key',
    edits: [
      {
        file: 'packages/client/src/calls/sender.ts',
        find: 'call.ticket !== null && !call.maySend(order, route)',
        replace: 'false',
      },
    ],
    detectors: [unit, bursts],
  },
  {
    name: 'predecessors-unchecked',
    fault: 'the state machine executes a write whose predecessor was lost',
    edits: [
      {
        file: 'packages/kv/src/sessions/session-table.ts',
        find: "throw new StoreError('out-of-order');",
        replace: 'return null;',
      },
    ],
    detectors: [tests('packages/server/src/api/session-methods.test.ts'), bursts],
  },
  {
    name: 'predecessors-unnamed',
    fault: 'a write travels behind an unfinished one without naming it',
    edits: [
      {
        file: 'packages/client/src/sessions/write-order.ts',
        find: 'return sequences.length === 0 ? undefined : sequences;',
        replace: 'return undefined;',
      },
    ],
    detectors: [unit, bursts],
  },
  {
    name: 'typed-put-loses-its-position',
    fault: 'later writes pass a typed value while its schema checks it',
    edits: [
      {
        file: 'packages/client/src/values/values.ts',
        find: 'this.#caller, [whole]',
        replace: 'this.#caller, []',
      },
    ],
    detectors: [reserved, bursts],
  },
];
