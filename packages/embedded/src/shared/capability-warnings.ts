import type { Capability, GivenCapabilities } from './capabilities.ts';

/** A rolling deployment changes the options of all processes within this time, and should cause no warning. */
export const patienceMs = 60_000;

/** An open member, as one process sees it. */
export type SeenHost = {
  readonly pid: number;
  readonly capabilities: readonly string[];
  /** Whether this process is the host. */
  readonly isSelf: boolean;
  /** Why this process does not take the member over for its backup. Null if it is about to. */
  readonly obstacle: string | null;
};

export type CapabilityWarning = { readonly message: string; readonly code: string };

const consequences: Readonly<Record<Capability, string>> = {
  backup: 'Nothing is backed up',
  listeners: 'Nothing listens there',
  engine: 'The member uses the default engine',
  quota: 'The member has the default quota',
};

export function remedyFor(option: string): string {
  return `Give ${option} to every process, or give mayHost: false to those without it`;
}

/** Finds out when a process must be told that the member runs without one of its options. It tells of each at most once. */
export class CapabilityWarnings {
  readonly #own: GivenCapabilities;
  /** Since when all hosts have lacked a capability. */
  readonly #lackingSinceMs = new Map<Capability, number>();
  readonly #warned = new Set<Capability>();
  /** The last host with a backup that this process has followed. */
  #backupPid: number | null = null;

  constructor(own: GivenCapabilities) {
    this.#own = own;
  }

  /** Call it regularly while a member is open. `nowMs` is from a monotonic clock. Returns the warnings that are due. */
  see(host: SeenHost, nowMs: number): readonly CapabilityWarning[] {
    if (host.capabilities.includes('backup')) this.#backupPid = host.pid;
    const lacking = this.#findLacking(host);
    for (const capability of this.#lackingSinceMs.keys()) {
      if (!lacking.has(capability)) this.#lackingSinceMs.delete(capability);
    }
    const due: CapabilityWarning[] = [];
    for (const [capability, message] of lacking) {
      const sinceMs = this.#lackingSinceMs.get(capability) ?? nowMs;
      this.#lackingSinceMs.set(capability, sinceMs);
      const isUrgent = capability === 'backup' && !host.isSelf && host.obstacle !== null;
      if (this.#warned.has(capability) || (!isUrgent && nowMs - sinceMs < patienceMs)) continue;
      this.#warned.add(capability);
      due.push({ message, code: capability === 'backup' ? 'QUORATE_BACKUP' : 'QUORATE_SETTING' });
    }
    return due;
  }

  /** What the member lacks now, each with the text of its warning. */
  #findLacking({ pid, capabilities, isSelf, obstacle }: SeenHost): ReadonlyMap<Capability, string> {
    const lacking = new Map<Capability, string>();
    for (const [capability, option] of this.#own) {
      if (capabilities.includes(capability)) continue;
      const reason = capability === 'backup' && obstacle !== null ? `, and ${obstacle}` : '';
      const problem = `${option} has no effect, because the host of the shared directory, process ${pid}, lacks that option${reason}`;
      lacking.set(capability, `${problem}. ${consequences[capability]}. ${remedyFor(option)}`);
    }
    if (isSelf && this.#backupPid !== null && !capabilities.includes('backup')) {
      const problem = `the backup has stopped: process ${this.#backupPid} had backupUrl or settings['backup-dir'], but the host of the shared directory is now process ${pid}, which has neither`;
      lacking.set('backup', `${problem}. ${remedyFor('the option')}`);
    }
    return lacking;
  }
}
