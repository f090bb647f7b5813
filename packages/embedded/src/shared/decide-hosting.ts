/** Who hosts a shared directory. These functions only decide; `SharedDirectory` gathers the facts and acts. See decision 0038. */
import { hasAll } from './capabilities.ts';

/** What a process has just found out. */
export type Finding =
  /** The file `lock` is not the one that the directory had when this process opened it. */
  | 'other-directory'
  /** A connection to the host's socket has succeeded. */
  | 'connected'
  /** A host listens, but accepts no connections. */
  | 'queue-full'
  | 'nobody-listens'
  | 'lock-held'
  /** This process lacks a file descriptor, to connect, to lock or to start the member. */
  | 'no-descriptors'
  /** The backup of this process has data that the directory lacks. */
  | 'backup-exists'
  /** This process could not start the member, for another reason. */
  | 'start-failed'
  /** The member of this process was ready, and has stopped. */
  | 'member-failed'
  /** This process hosts, and another one that `deservesHandover` asks for the member. */
  | 'handover-asked';

export type HostingFacts = {
  readonly finding: Finding;
  /** The option `mayHost`. */
  readonly mayHost: boolean;
  /** Whether `openMember` has resolved. Before that, a failure only rejects it, so it comes sooner. */
  readonly hasOpened: boolean;
  /** Whether the processes that rank before this one have had their time to take the lock. */
  readonly isTurn: boolean;
  /** Whether the last host has handed the member over to this process. */
  readonly isChosen: boolean;
  /** Whether the last handover brought no backup, and was less than `handoverPauseMs` ago. */
  readonly isHandoverPaused: boolean;
  /** The attempts in a row that have reached no host. They are counted, not timed, so that a pause of this process does not count. */
  readonly tries: number;
  /** How long this process has lacked descriptors, without reaching an open member. */
  readonly lackingMs: number;
};

/**
 * - `follow`: use the member of the host that listens.
 * - `host`: try the lock and start the member, or keep running it.
 * - `wait`: give up the lock if this process has it, and look again after a pause.
 * - `hand-over`: close the member, so that the process that has asked can start it.
 * - `fail`: end this process's use of the directory with an error.
 */
export type HostingAction = 'follow' | 'host' | 'wait' | 'hand-over' | 'fail';

/** After so many tries, the holder of the lock counts as one that does not share the directory. That takes 2 s. */
export const unsharedTries = 80;
/** After so many tries, `openMember` with `mayHost: false` gives up. That takes 5 s. */
export const noHostTries = unsharedTries + 6;
export const lackingMaxMs = 60_000;
export const handoverPauseMs = 60_000;

/** Only `nobody-listens` leads to the lock, so a host that still listens is never joined by a second one. */
export function decideHosting(facts: HostingFacts): HostingAction {
  const { finding, mayHost, hasOpened, isChosen, tries } = facts;
  switch (finding) {
    case 'connected':
      return 'follow';
    case 'nobody-listens':
      if (mayHost) return facts.isTurn ? 'host' : 'wait';
      return hasOpened || tries < noHostTries ? 'wait' : 'fail';
    case 'queue-full':
    case 'lock-held':
      return hasOpened || tries < unsharedTries ? 'wait' : 'fail';
    case 'no-descriptors':
      return isChosen || (hasOpened && facts.lackingMs < lackingMaxMs) ? 'wait' : 'fail';
    case 'start-failed':
      // Without the handover, this process would have been a working client.
      return isChosen ? 'wait' : 'fail';
    case 'handover-asked':
      return facts.isHandoverPaused ? 'host' : 'hand-over';
    case 'backup-exists':
    case 'other-directory':
    case 'member-failed':
      return 'fail';
  }
}

/** Only a backup is worth moving a running member, and only if the member loses no capability by the move. */
export function deservesHandover(own: readonly string[], host: readonly string[]): boolean {
  return own.includes('backup') && !host.includes('backup') && hasAll(own, host);
}

export type Candidate = {
  readonly capabilities: readonly string[];
  readonly openedMs: number;
  readonly hasFailedStart: boolean;
};

/**
 * Sorts the processes that may host, the preferred successor first. The newest one is the last that a rolling deployment
 * replaces, so choosing it saves takeovers. One whose start has failed comes last, because another failure would be final for it.
 */
export function rankSuccessors<Each extends Candidate>(
  candidates: readonly Each[],
  host: readonly string[],
): readonly Each[] {
  const merit = ({ capabilities, hasFailedStart }: Each): number =>
    hasFailedStart ? -1 : (capabilities.includes('backup') ? 2 : 0) + (hasAll(capabilities, host) ? 1 : 0);
  return candidates.toSorted((left, right) => merit(right) - merit(left) || right.openedMs - left.openedMs);
}
