import { type Leader, QuorateClient, QuorateError, type UserOptions, type Watch } from '@quorate/client';
import { LocalConnection, type LocalMember } from './local-client.ts';

/**
 * The client of a member in the same process. It calls the member's API directly, without a socket, and has to log in like
 * others. Its errors say why the member cannot serve, and its loops end without an error when it is closed.
 */
export class MemberClient extends QuorateClient {
  #isClosed = false;

  constructor(member: LocalMember, user: UserOptions | undefined) {
    super({
      endpoints: 'this-process:1',
      connect: (_endpoint, credentials) => new LocalConnection(member, credentials),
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
