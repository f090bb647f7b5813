import { type WatchRequest, type WatchResponse, watchService } from '@quorate/protocol';
import type { Clock } from '@quorate/replica';
import type { StreamContext } from '../calls/stream-context.ts';
import { bidiStream } from '../method.ts';
import { AnswerBudget } from '../calls/answer-budget.ts';
import { Pipeline } from '../pipeline/pipeline.ts';
import { readsData } from '../rules.ts';
import { soloApiOptions } from './solo-api.ts';
import { SoloMember } from './solo-member.ts';

export type StandInHandler = (
  requests: AsyncIterable<WatchRequest>,
  context: StreamContext,
) => AsyncIterable<WatchResponse>;

/** The method Watch with another handler, for tests of fronts. A connection may have two streams. */
export function standInWatch(handle: StandInHandler, clock: Clock) {
  const member = new SoloMember(clock);
  const pipeline = new Pipeline({
    ...soloApiOptions(member),
    poolSizes: { streams: 40, connectionStreams: 2 },
  });
  pipeline.access.caughtUp();
  pipeline.gate.open();
  const declaration = bidiStream({
    rpc: watchService.methods.watch,
    ...readsData,
    pool: 'streams',
    routes: [],
    handle: (_parts, requests, context) => handle(requests, context),
  });
  return {
    member,
    pools: pipeline.pools,
    method: pipeline.bind(declaration, { member, answers: new AnswerBudget(member.clock) }),
  };
}
