import { standingStaleReports, type Store } from '@quorate/kv';
import type { Input, RaftCore } from '@quorate/raft';
import type { Replica } from '@quorate/replica';
import type { MemberIdentity, Report, RunObserver } from '../cluster/run-observer.ts';

/** Without old copies, the alarm STALE is a false one, unless the cluster began empty beside a backup that it could not see. */
export class NoStaleAlarm implements RunObserver {
  readonly #report: Report;
  readonly #stores = new Map<number, Store>();
  readonly #trueIds: ReadonlySet<string>;

  /** `trueIds` has the ids of the reports about such beginnings. */
  constructor(report: Report, trueIds: ReadonlySet<string> = new Set()) {
    this.#trueIds = trueIds;
    this.#report = report;
  }

  memberStarted({ host }: MemberIdentity, { store }: Replica): void {
    this.#stores.set(host, store);
  }

  processDied({ host }: MemberIdentity): void {
    this.#stores.delete(host);
  }

  coreStepped({ host, name }: MemberIdentity, _core: RaftCore, input: Input): void {
    const store = input.type === 'applied' ? this.#stores.get(host) : undefined;
    if (store === undefined || store.isInstalling || store.alarms().length === 0) return;
    for (const { description } of standingStaleReports(store).filter(({ id }) => !this.#trueIds.has(id)))
      this.#report({ property: 'false-alarm', explanation: `${name} has the alarm STALE: ${description}` });
  }
}
