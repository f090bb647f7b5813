/** What the host of a shared directory tells the processes that use its member. Processes of other releases read it too, so only add to it. */
import { canonicalUrl } from '@quorate/protocol/internal';
import { ServerError, type ServerErrorCode } from '@quorate/server';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import type { Trouble } from '../member-trouble.ts';

/** The host sends its state, as one line of JSON, when that has changed. At this interval it sends at least an empty line. */
export const heartbeatMs = 100;

/** The options in which all processes must agree. */
export type SharedIdentity = {
  readonly name: string;
  /** Each `name=host:port`, sorted and separated by commas. Empty without the option `members`. */
  readonly members: string;
};

export type HostState = SharedIdentity & {
  /** The id of the host's process. Just after a takeover, the lock may still name the previous host. */
  readonly pid: number;
  /** True from the moment at which `openMember` would resolve, until the member closes. */
  readonly isOpen: boolean;
  readonly isReady: boolean;
  readonly isLeader: boolean;
  readonly clientUrls: readonly string[];
  readonly trouble: Trouble | null;
  /** Why the member could not start, or has stopped. */
  readonly failure: SentError | null;
};

type SentError = {
  readonly message: string;
  readonly code?: ServerErrorCode;
  readonly problems?: ConfigurationError['problems'];
};

export function identityOf({ name, initialCluster, listenPeerUrls }: ServerConfiguration): SharedIdentity {
  const listed = listenPeerUrls.length === 0 ? [] : initialCluster;
  const members = listed.map((each) => `${each.name}=${canonicalUrl(each.peerUrl).replace(/^\w+:\/\//, '')}`);
  return { name, members: members.sort().join(', ') };
}

/** The error for a process whose options name another member than those of the host. Null if they agree. */
export function findMismatch(
  own: SharedIdentity,
  host: SharedIdentity,
  holder: string,
): ConfigurationError | null {
  const source = (['name', 'members'] as const).find((option) => own[option] !== host[option]);
  if (source === undefined) return null;
  const [theirs, ours] = [host[source] || 'none', own[source] || 'none'];
  const remedy =
    source === 'name'
      ? 'give all processes the same name, or give this member a dataDir of its own'
      : 'give all processes the same members; to change them, stop all processes that share it first';
  const message = `${holder} shares this dataDir with ${theirs}, but this process has ${ours}: ${remedy}`;
  return new ConfigurationError([{ source, message }]);
}

export function toSentError(error: Error): SentError {
  const { message } = error;
  if (error instanceof ConfigurationError) return { message, problems: error.problems };
  return error instanceof ServerError ? { message, code: error.code } : { message };
}

export function fromSentError({ message, code, problems }: SentError): Error {
  if (problems !== undefined) return new ConfigurationError(problems);
  return code === undefined ? new Error(message) : new ServerError(code, message);
}
