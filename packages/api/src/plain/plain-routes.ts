import type { BatchedCall, IncomingCall } from '../calls/call-context.ts';
import { authErrors, storeErrors, toApiError } from '../errors/error-table.ts';
import type { ConnectedClients } from '../clients/connected-clients.ts';
import type { Member } from '../member.ts';
import type { ApiMethod } from '../method.ts';
import { BasicLogins, type LoginParts } from './basic-logins.ts';
import { followChanges, passingFailureAnswer } from './change-events.ts';
import { getKey, listKeys, writeKey } from './key-operations.ts';
import { withoutAlias } from './path-aliases.ts';
import { PlainCall } from './plain-call.ts';
import { failureAnswer } from './plain-failure.ts';
import { headerOf, type PlainAnswer, type PlainMessage } from './plain-message.ts';
import { parseRequest, type PlainRequest } from './plain-request.ts';

/**
 * The errors that a stale login causes. A lagging member may have cached a login from before the password changed, or
 * the fact that authentication was disabled. A request that fails with these errors had no effect, and the member has
 * caught up by then, so the request is retried once.
 */
const staleLoginMessages: ReadonlySet<string> = new Set([
  storeErrors['auth-revision-old'].message,
  authErrors['not-logged-in'].message,
]);

/** Serves keys as HTTP resources, with the value as the body. It uses no sockets, so the simulator runs it too. */
export class PlainRoutes {
  readonly #methods: ReadonlyMap<string, ApiMethod>;
  readonly #member: Member;
  readonly #clients: ConnectedClients | undefined;
  readonly #logins: BasicLogins;

  constructor(
    methods: ReadonlyMap<string, ApiMethod>,
    parts: LoginParts & { readonly clients?: ConnectedClients | undefined },
  ) {
    this.#clients = parts.clients;
    this.#methods = methods;
    this.#member = parts.member;
    this.#logins = new BasicLogins(parts);
  }

  /** Answers a request for whose path `isPathOfKeys` holds. Rejects only for a fault of the server. */
  async answer(message: PlainMessage, incoming: IncomingCall): Promise<PlainAnswer> {
    let isParsed = false;
    try {
      const request = parseRequest(withoutAlias(message));
      isParsed = true;
      const attempt = async (): Promise<PlainAnswer> => this.#execute(request, message, incoming);
      return await attempt().catch(async (error: unknown) => {
        const hasLogin = headerOf(message, 'authorization') !== undefined;
        if (!hasLogin || !staleLoginMessages.has(toApiError(error)?.message ?? '')) throw error;
        return attempt();
      });
    } catch (error) {
      const failure = toApiError(error);
      if (failure === null) throw error;
      // The pipeline counts the requests that reach it.
      if (!isParsed) this.#clients?.count(incoming, this.#member.clock.monotonicMs(), 1, failure);
      return passingFailureAnswer(message, failure) ?? failureAnswer(failure);
    }
  }

  async #execute(request: PlainRequest, message: PlainMessage, incoming: BatchedCall): Promise<PlainAnswer> {
    const call = new PlainCall(message, incoming, this.#methods);
    if (call.credentials !== undefined) call.login = await this.#logins.authorOf(call.credentials, call);
    switch (request.operation) {
      case 'watch':
        return followChanges(call, request, this.#member);
      case 'get':
        return getKey(call, request);
      case 'list':
        return listKeys(call, request);
      case 'put':
      case 'increment':
      case 'delete':
        call.batch = incoming.batch;
        return writeKey(call, request, message.body);
    }
  }
}
