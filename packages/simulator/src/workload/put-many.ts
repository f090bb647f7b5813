import assert from 'node:assert/strict';
import type { CommandBody, CommandResponse } from '@quorate/kv';
import { ResponseHeader } from '@quorate/protocol';
import type { Call, Replica } from '@quorate/replica';

/** Like `propose`, but a plain put in a session goes as `put_many`, as it does if a client has more of them. */
export async function proposeAsMany(
  replica: Replica,
  body: CommandBody,
  call: Call,
): Promise<CommandResponse> {
  const { session: stamp, ...limits } = call;
  if (stamp === undefined || body.$case !== 'put') return replica.propose(body, call);
  const { key, value, lease, prevKv, ignoreValue, ignoreLease } = body.put;
  if (lease !== 0n || prevKv || ignoreValue || ignoreLease) return replica.propose(body, call);
  const { session, firstIncomplete, sequence, nonce } = stamp;
  const putMany = {
    session,
    firstIncomplete,
    keys: [key],
    values: [value],
    sequences: [sequence],
    nonces: [nonce],
  };
  const response = await replica.propose({ $case: 'putMany', putMany }, limits);
  const outcome = response.$case === 'putMany' ? response.outcomes[0] : undefined;
  assert(outcome !== undefined, 'each put has an outcome');
  if (typeof outcome !== 'number') throw outcome;
  return { $case: 'put', put: { header: ResponseHeader.create({ revision: outcome }), prevKv: undefined } };
}
