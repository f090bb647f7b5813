import { encodeCommand, maySwitchNilext, thisMember } from '@quorate/kv';
import type { Driver } from '../driver/driver.ts';

/**
 * Whether the cluster takes nilext writes. From the cluster version 3 on the mode is in the log, and each leader
 * switches it to match its own option. docs/internals/nilext.md, "Why a change of the mode is safe", has the argument.
 */
export class NilextMode {
  /** Whether this member has the option. */
  readonly isWanted: boolean;
  readonly #driver: Driver;
  /** The last term in which this member has appended a switch. */
  #switchedTerm = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
    this.isWanted = driver.options.nilext;
  }

  /** The mode as far as this member has applied the log. */
  get isOn(): boolean {
    return this.#driver.store.versions.isNilext ?? this.isWanted;
  }

  /**
   * The index that must be applied before `isOn` is the mode at the end of the log: that of the last entry that may
   * change the mode. An entry that is not in memory is assumed to change it.
   */
  decidingIndex(): number {
    const { core, store } = this.#driver;
    const { cache, lastIndex } = core.state.log;
    const deciding = cache.findLast(
      (entry) =>
        entry.index <= store.appliedIndex || (entry.kind === 'command' && maySwitchNilext(entry.data)),
    );
    return deciding?.index ?? lastIndex - cache.length;
  }

  /** Appends a switch if the mode differs from the option. Only for a leader whose recovery is applied, within an iteration. */
  followOption(): void {
    const driver = this.#driver;
    if (this.isOn === this.isWanted || this.#switchedTerm === driver.core.term) return;
    const body = { $case: 'switchNilext', switchNilext: { isOn: this.isWanted } } as const;
    const data = encodeCommand({ requestId: undefined, body, author: thisMember });
    const output = driver.step({ type: 'propose', proposals: [{ id: driver.nextProposalId(), data }] });
    if (output.proposalsRefused.length > 0) return;
    this.#switchedTerm = driver.core.term;
    driver.logger.info(
      { isOn: this.isWanted },
      `turns nilext writes ${this.isWanted ? 'on' : 'off'}, as its option replication says`,
    );
  }
}
