import type { CommandBody } from '@quorate/kv';
import { DeleteRangeRequest } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { toBytes } from '../workload/requests.ts';
import { rootAuthor } from '../workload/root-author.ts';

/** The deletion of a key that nobody writes. */
export const emptyWrite = {
  $case: 'deleteRange',
  deleteRange: DeleteRangeRequest.create({ key: toBytes('never-written') }),
} as const satisfies CommandBody;

const session = { session: 1n, sequence: 1, firstIncomplete: 1, nonce: 0 };
const puts = { keys: [toBytes('never-written')], values: [toBytes('')], sequences: [1], nonces: [0] };

/** Commands that need version 2 by their kind or by a field. They change no key, so no history has to know them. */
export const newerCommands: readonly (Pick<Call, 'session' | 'author'> & { readonly body: CommandBody })[] = [
  { body: emptyWrite, session },
  { body: emptyWrite, author: rootAuthor },
  { body: { $case: 'closeSession', closeSession: { id: 1n } } },
  { body: { $case: 'putMany', putMany: { session: 1n, firstIncomplete: 1, ...puts } } },
  {
    body: {
      $case: 'authChange',
      authChange: { change: { $case: 'roleDelete', roleDelete: { role: 'none' } } },
    },
  },
  {
    body: {
      $case: 'writeBatch',
      writeBatch: {
        writes: [{ operation: emptyWrite, session: undefined, author: undefined }],
        isAcknowledged: false,
      },
    },
  },
];
