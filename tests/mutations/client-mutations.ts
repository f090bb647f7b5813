import { type Mutation, tests } from './mutation.ts';

const server = 'packages/server/src';
const http2 = 'packages/grpc/src/http2';
const grpcServer = 'packages/grpc/src/server';
const serverConnection = tests(`${grpcServer}/server-connection.test.ts`);

/** Faults in what keeps clients from harming each other. */
export const clientMutations: readonly Mutation[] = [
  {
    name: 'each-chunk-copies-all',
    fault: 'every chunk of a request copies all that came before it',
    edits: [
      {
        file: `${server}/fronts/gateway/byte-queue.ts`,
        find: '2 * (held.length + pieceBytes)',
        replace: 'held.length + pieceBytes',
      },
    ],
    detectors: [
      tests(`${server}/fronts/gateway/byte-queue.test.ts`, `${server}/fronts/gateway/json-splitter.test.ts`),
    ],
  },
  {
    name: 'one-address-takes-all',
    fault: 'the connections of one address can use up what all clients share',
    edits: [
      {
        file: 'packages/api/src/calls/fair-pool.ts',
        find: 'const leftForAddress = this.size - this.#taken - ofAddress.amount;',
        replace: 'const leftForAddress = this.size - this.#taken;',
      },
    ],
    detectors: [tests('packages/api/src/calls/fair-pool.test.ts')],
  },
  {
    name: 'waiting-calls-count-as-calls',
    fault: 'calls that wait for a lock keep others from being let in',
    edits: [
      {
        file: 'packages/api/src/concurrency/lock-methods.ts',
        find: "pool: 'waiting',",
        replace: '',
      },
    ],
    detectors: [tests('packages/api/src/api.test.ts')],
  },
  {
    name: 'page-under-a-name-of-ours',
    fault: 'a web page whose origin is the called host may call',
    edits: [
      {
        file: `${server}/fronts/http/web-access.ts`,
        find: 'if (headers.origin !== undefined) return headers.origin;',
        replace:
          'if (headers.origin?.endsWith(`//${headers.host}`) === true) return null;\n  if (headers.origin !== undefined) return headers.origin;',
      },
    ],
    detectors: [tests(`${server}/fronts/http/web-access.test.ts`)],
  },
  {
    name: 'resets-cost-nothing',
    fault: 'a client can begin and give up any number of requests',
    edits: [
      {
        file: `${http2}/http2-connection.ts`,
        find: 'this.#allowance.spend(isGivenUp ? resetCost : 1, this.#sender.frameCount);',
        replace: 'if (!isGivenUp) this.#allowance.spend(1, this.#sender.frameCount);',
      },
    ],
    detectors: [serverConnection],
  },
  {
    name: 'late-requests-are-awaited',
    fault: 'a request that never arrives keeps its memory',
    edits: [
      {
        file: `${grpcServer}/server-call.ts`,
        find: "if (isReceiving) this.#refuse(new RequestError('too-slow', 'the request did not arrive in time'));",
        replace: 'if (isReceiving) this.#idleSweeps = 0;',
      },
    ],
    detectors: [serverConnection],
  },
  {
    name: 'unread-answers-cost-nothing',
    fault: 'a client that reads nothing gets any number of answers',
    edits: [
      {
        file: `${grpcServer}/server-call.ts`,
        find: 'return this.#tryToHold(requestBytes, Math.min(answerBytes, countedMaxBytes));',
        replace: 'return this.#tryToHold(requestBytes, 0);',
      },
    ],
    detectors: [serverConnection],
  },
];
