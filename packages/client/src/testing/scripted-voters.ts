import { grpcStatus, localStatus } from '@quorate/grpc/client';
import {
  fastWritesService,
  OperationMethod,
  PutManyRequest,
  PutManyResponse,
  PutRequest,
  RecordRequest,
  RecordResponse,
  sessionsService,
} from '@quorate/protocol';
import { decodeText } from '../bytes.ts';
import {
  type Connection,
  failedStream,
  type MessageStream,
  type UnaryAttempt,
} from '../transport/connection.ts';
import { toFailure, type TransportFailure } from '../transport/transport-failure.ts';

const { describe } = fastWritesService.methods;
const { open } = sessionsService.methods;
const cancelled = toFailure(localStatus(grpcStatus.cancelled, 'the call was cancelled'));

/**
 * Three or five voters without a network, of which the first leads. They store nothing, and list the writes of each message as
 * `key@sequence`.
 */
export class ScriptedVoters {
  readonly endpoints: string[];
  readonly recorded: string[] = [];
  readonly atLeader: string[] = [];
  descriptions = 0;
  isOffered = true;
  refuses: (key: string, member: bigint) => boolean = () => false;
  /** The voter that says that it may have writes which it does not acknowledge. */
  unsureMember = 0n;
  /** The voter that takes messages with writes and never answers, and how many it has taken. */
  readonly silent = { member: 0n, messages: 0 };
  /** If set, the voters end each stream of writes with this failure, and the leader refuses each write with it. */
  failure: TransportFailure | null = null;
  #held = Promise.resolve();

  constructor(count: 3 | 5 = 3) {
    this.endpoints = Array.from({ length: count }, (_, index) => `n${index + 1}:2379`);
  }

  /** Holds back the acknowledgements until the result is called. */
  hold(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#held = promise;
    return resolve;
  }

  connect(address: string): Connection & { readonly reachesAllMembers: true } {
    return {
      reachesAllMembers: true,
      isReady: true,
      takesPutMany: true,
      connect: async () => 'ready',
      forgetFailure: () => undefined,
      unary: async (attempt) => {
        const failure = attempt.signal?.aborted === true ? cancelled : this.failure;
        return failure === null ? { ok: true, body: this.#answer(attempt) } : { ok: false, failure };
      },
      openStream: () =>
        this.failure === null
          ? this.#openRecord(BigInt(this.endpoints.indexOf(address) + 1))
          : failedStream(this.failure),
      close: () => undefined,
    };
  }

  #answer({ path, body, session, operation }: UnaryAttempt): Uint8Array {
    if (path === open.path) return open.response.encode(open.response.create({ session: 7n })).finish();
    if (path === describe.path) {
      this.descriptions += 1;
      const voters = this.endpoints.map((at, index) => ({
        id: BigInt(index + 1),
        clientUrls: [`http://${at}`],
      }));
      const acknowledgements = voters.length === 3 ? 3 : 4;
      return describe.response.encode({ isOffered: this.isOffered, voters, acknowledgements }).finish();
    }
    if (operation === OperationMethod.PUT_MANY) {
      const { keys, sequences } = PutManyRequest.decode(body);
      this.atLeader.push(keys.map((key, index) => `${decodeText(key)}@${sequences[index]}`).join(' '));
      return PutManyResponse.encode(PutManyResponse.create({ revisions: sequences })).finish();
    }
    if (session !== null)
      this.atLeader.push(`${decodeText(PutRequest.decode(body).key)}@${session.sequence}`);
    return new Uint8Array();
  }

  #record(member: bigint, request: Uint8Array): Uint8Array {
    const writes = RecordRequest.decode(request).writes.map(({ sequence, operation }) => {
      const key = operation?.$case === 'put' ? operation.put.key : operation?.deleteRange.key;
      return { sequence, key: decodeText(key ?? new Uint8Array()) };
    });
    this.recorded.push(writes.map(({ key, sequence }) => `${key}@${sequence}`).join(' '));
    const taken = writes.filter(({ key }) => this.isOffered && !this.refuses(key, member));
    const acknowledged = taken.map(({ sequence }) => sequence);
    return RecordResponse.encode({
      member,
      term: 1,
      leads: member === 1n,
      acknowledged,
      mayHaveOthers: member === this.unsureMember,
    }).finish();
  }

  #openRecord(member: bigint): MessageStream {
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
      transform: async (request, responses) => {
        const response = this.#record(member, request);
        await this.#held;
        responses.enqueue(response);
      },
    });
    const writer = writable.getWriter();
    const end = (): void => void writer.close();
    return {
      send: (body) => {
        if (member === this.silent.member) this.silent.messages += 1;
        else void writer.write(body);
      },
      end,
      cancel: end,
      setIdle: () => undefined,
      async *messages() {
        yield* readable;
        return null;
      },
    };
  }
}
