import { decodeCommand } from '@quorate/kv';
import type { Entry, Input, Output, RaftCore } from '@quorate/raft';
import type { Replica } from '@quorate/replica';
import type { MemberIdentity, RunObserver } from '../cluster/run-observer.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { DeletionProgress } from './key-expiry.ts';

/** The entry by which a leader ends the lease of a key. `untilMs` is infinite while that leader tries to commit it. */
type Deletion = { readonly index: number; readonly term: number; readonly sinceMs: number; untilMs: number };

/** Records when leaders log the end of expired keys, and when members apply such entries or a snapshot. */
export class KeyDeletions implements RunObserver {
  readonly #kernel: Pick<Kernel, 'nowUs'>;
  readonly #replicas = new Map<number, Pick<Replica, 'store'>>();
  readonly #deletions = new Map<string, Deletion>();
  /** By host. */
  readonly #appliedMs = new Map<number, number[]>();

  constructor(kernel: Pick<Kernel, 'nowUs'>) {
    this.#kernel = kernel;
  }

  /** What has happened so far to the deletion of a key, and on the host that was asked for it. */
  progressOf(key: string, host: number): Pick<DeletionProgress, 'uncommitted' | 'appliedMs'> {
    return { uncommitted: this.#deletions.get(key) ?? null, appliedMs: this.#appliedMs.get(host) ?? [] };
  }

  memberStarted({ host }: MemberIdentity, replica: Replica): void {
    this.#replicas.set(host, replica);
  }

  coreStepped({ host }: MemberIdentity, core: RaftCore, input: Input, output: Output): void {
    const nowMs = this.#kernel.nowUs / 1000;
    if (
      input.type === 'snapshot-installed' ||
      output.entriesToApply.some((entry) => leasesEndedBy(entry).length > 0)
    )
      this.#appliedMs.set(host, [...(this.#appliedMs.get(host) ?? []), nowMs]);
    if (core.role !== 'leader') return;
    for (const entry of output.persist?.entries ?? []) {
      const { index, term } = entry;
      for (const id of leasesEndedBy(entry))
        for (const key of this.#replicas.get(host)?.store.lease(id)?.keys ?? [])
          if (this.#deletions.get(key)?.term !== term)
            this.#deletions.set(key, { index, term, sinceMs: nowMs, untilMs: Infinity });
    }
    for (const deletion of this.#deletions.values()) {
      const isOver = core.term === deletion.term ? core.commit >= deletion.index : core.term > deletion.term;
      if (isOver) deletion.untilMs = Math.min(deletion.untilMs, nowMs);
    }
  }
}

function leasesEndedBy(entry: Entry): readonly bigint[] {
  const body = entry.kind === 'command' ? decodeCommand(entry.data).body : null;
  if (body?.$case === 'leaseRevoke') return [body.leaseRevoke.id];
  return body?.$case === 'expireLeases' ? body.expireLeases.ids : [];
}
