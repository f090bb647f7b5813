import {
  type Credentials,
  type Leader,
  type MessageStream,
  QuorateClient,
  QuorateError,
  type TransportFailure,
  type UnaryAttempt,
  type UnaryResult,
  type UserOptions,
  type Watch,
} from '@quorate/client';
import { type LocalApi, LocalConnection } from './local-client.ts';
import type { Trouble } from './member-trouble.ts';

/** A member in this process, as its client sees it. */
export interface LocalMember {
  readonly api: LocalApi;
  readonly name: string;
  trouble(): Trouble | null;
}

/**
 * The client of a member in the same process. It calls the member's API directly, without a socket, and has to log in like
 * others. Its errors say why the member cannot serve, and its loops end without an error when it is closed.
 */
export class MemberClient extends QuorateClient {
  #isClosed = false;

  constructor(member: LocalMember, user: UserOptions | undefined) {
    super({
      endpoints: 'this-process:1',
      connect: (_endpoint, credentials) => new MemberConnection(member, credentials),
      ...(user === undefined ? {} : { user }),
    });
  }

  override watch(...parameters: Parameters<QuorateClient['watch']>): Watch {
    return super.watch(...parameters).endWithClient();
  }

  override observe(...parameters: Parameters<QuorateClient['observe']>): AsyncIterableIterator<Leader> {
    const leaders = super.observe(...parameters);
    return this.#isClosed ? leaders : untilClosed(leaders);
  }

  override close(): Promise<void> {
    this.#isClosed = true;
    return super.close();
  }
}

async function* untilClosed(leaders: AsyncIterable<Leader>): AsyncGenerator<Leader, void, undefined> {
  try {
    yield* leaders;
  } catch (error) {
    if (!(error instanceof QuorateError && error.code === 'client-closed')) throw error;
  }
}

/** Adds the condition of the member to each failure. */
class MemberConnection extends LocalConnection {
  readonly #member: LocalMember;

  constructor(member: LocalMember, credentials: Credentials) {
    super(member.api, credentials);
    this.#member = member;
  }

  condition(): { readonly member: string; readonly trouble: Trouble | null } {
    return { member: `member ${this.#member.name}`, trouble: this.#member.trouble() };
  }

  override unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    return super.unary(attempt).then(this.#explainResult);
  }

  override openStream(path: string, requireLeader: boolean): MessageStream {
    const stream = super.openStream(path, requireLeader);
    return {
      send: (body) => stream.send(body),
      end: () => stream.end(),
      setIdle: (isIdle) => stream.setIdle(isIdle),
      cancel: () => stream.cancel(),
      messages: () => this.#messagesOf(stream),
    };
  }

  async *#messagesOf(stream: MessageStream): ReturnType<MessageStream['messages']> {
    const failure = yield* stream.messages();
    return failure === null ? null : this.#explain(failure);
  }

  readonly #explainResult = (result: UnaryResult): UnaryResult =>
    result.ok ? result : { ok: false, failure: this.#explain(result.failure) };

  #explain(failure: TransportFailure): TransportFailure {
    const explained = { ...failure, condition: this.condition() };
    return explained;
  }
}
