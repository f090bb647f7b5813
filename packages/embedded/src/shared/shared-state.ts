/** What the host of a shared directory and the other processes tell each other. Processes of other releases read it too, so only add to it. */
import { canonicalUrl } from '@quorate/text';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { ConfigurationError, ServerError, type ServerErrorCode } from '@quorate/server/errors';
import type { Trouble } from '../member-trouble.ts';
import type { EssentialOptions } from './essential-options.ts';

/** The host sends its state, as one line of JSON, when that has changed. At this interval it sends at least an empty line. */
export const heartbeatMs = 100;

/** The options in which all processes must agree. */
export type SharedIdentity = {
  readonly name: string;
  /** Each `name=host:port`, sorted and separated by commas. Empty without the option `members`. */
  readonly members: string;
};

/**
 * For each option of `backupsOf`, the digests of the spellings of its URL or folder, and of the folder's inode. Two processes have
 * the same target if they have a digest in common.
 */
export type BackupTargets = Record<string, readonly string[]>;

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
  readonly capabilities: readonly string[];
  readonly essentialOptions: EssentialOptions;
  readonly backups: BackupTargets;
  readonly release: string;
  /** The host and all that are connected to it. */
  readonly processes: number;
  /** `DirectoryIdentity.file` of the host's directory. */
  readonly directory?: string | undefined;
  /** How long no handover may happen, because the last one has brought no backup yet. */
  readonly handoverPauseSeconds?: number;
  readonly isHandingOver: boolean;
  /** How many processes come before the receiver as the next host. A host whose member has never opened ranks nobody. */
  readonly rank?: number;
  /** Set if the host closes the member so that the receiver can start it. */
  readonly isChosen?: true;
};

/** A process sends this, as one line of JSON, when it has connected, and again to ask for a handover or to report `displacedBackups`. */
export type Introduction = {
  readonly pid: number;
  readonly release: string;
  /** See `backupsOf`. */
  readonly backups: readonly string[];
  /** See `OwnBackups.displaced`. */
  readonly displacedBackups: readonly string[];
  readonly mayHost: boolean;
  readonly capabilities: readonly string[];
  /** When the process called `openMember`, by the machine's monotonic clock. */
  readonly openedMs: number;
  readonly asksForHandover: boolean;
  /** Whether its start has failed at the last handover to it. */
  readonly hasFailedStart: boolean;
};

/** Null if the line is not an introduction, and `outdated` for one of a release before 2.0.0, which does not name itself. */
export function parseIntroduction(line: string): Introduction | 'outdated' | null {
  try {
    const introduction = Object(JSON.parse(line)) as Introduction;
    const { release, capabilities, backups, displacedBackups, openedMs } = introduction;
    if (typeof openedMs !== 'number') return null;
    if (typeof release !== 'string') return 'outdated';
    return [capabilities, backups, displacedBackups].every(Array.isArray) ? introduction : null;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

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

const upgradeAdvice = 'upgrade all processes to 2.0.0 first, or stop all of them and upgrade them together';

/** Why no process can use this host, or null. The state of a host before 0.8.0 names no release. */
export function findOutdatedHost({ pid, release = '0' }: Partial<HostState>): ServerError | null {
  if (Number.parseInt(release, 10) >= 2) return null;
  const message = `the data directory is in use by process ${pid}, which runs a release before 2.0.0 and cannot share it with this one: ${upgradeAdvice}`;
  return new ServerError('locked', message);
}

/**
 * The state that a host sends to a process of a release before 2.0.0. Such a process takes the failure of an open member as
 * final, and reports it. After any other failure it might try to host.
 */
export function refusalOfOutdated(state: HostState): HostState {
  const message = `this process runs a release before 2.0.0, and cannot share the data directory with release ${state.release} in process ${state.pid}: ${upgradeAdvice}`;
  return { ...state, isOpen: true, failure: { message, code: 'locked' } };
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
