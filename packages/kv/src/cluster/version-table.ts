import type { RaiseVersion } from '@quorate/protocol';
import { firstRaisedVersion, versionOfCommand } from '../commands/cluster-version.ts';
import type { DecodedCommand } from '../commands/command.ts';
import type { Fact } from '../engine/engine.ts';
import { decodeState, firstFormatVersion } from '../store-state.ts';

/** The metadata that only commands of version 2 leave: client sessions and their clock, users, roles and settings. */
const entryOfVersion2 = /^(?:session[/-]|auth(?:$|-)|user\/|role\/)/;

/** The metadata entry that exists while the cluster takes nilext writes. */
const nilextFact: Fact = { name: 'nilext', content: Uint8Array.of(1) };

/** The cluster version as the state machine knows it, and the mode that all members must agree on. */
export class VersionTable {
  #formatVersion = firstFormatVersion;
  /** The version that commands or metadata entries have used without a raise. */
  #usedVersion = 1;
  #isNilext = false;
  #isNilextCommitted = false;

  get clusterVersion(): number {
    return Math.max(this.#formatVersion, this.#usedVersion);
  }

  /** The format of the state and its snapshots. Only a raise changes it, so that earlier releases open them until then. */
  get formatVersion(): number {
    return this.#formatVersion;
  }

  /** Whether the cluster takes nilext writes. Null before the first raise, when the option of each member says so. */
  get isNilext(): boolean | null {
    return this.#formatVersion < firstRaisedVersion ? null : this.#isNilext;
  }

  /** Restores the version from an engine's metadata. */
  restore(facts: readonly Fact[]): void {
    this.#formatVersion = decodeState(facts).formatVersion;
    if (facts.some(({ name }) => entryOfVersion2.test(name))) this.#usedVersion = 2;
    this.#isNilext = facts.some(({ name }) => name === nilextFact.name);
    this.#isNilextCommitted = this.#isNilext;
  }

  /** Called with every command in the log. Releases of version 2 propose theirs without a raise. */
  note(command: DecodedCommand): void {
    if (this.clusterVersion === 1 && versionOfCommand(command.body, command) === 2) this.#usedVersion = 2;
  }

  raise({ version, isNilext }: RaiseVersion): void {
    if (version < firstRaisedVersion) return;
    if (this.#formatVersion < firstRaisedVersion) this.#isNilext = isNilext;
    this.#formatVersion = Math.max(this.#formatVersion, version);
  }

  switchNilext(isOn: boolean): void {
    this.#isNilext = isOn;
  }

  facts(): readonly Fact[] {
    return this.#isNilext ? [nilextFact] : [];
  }

  /** What has changed since the last call, for the engine. */
  takeMetadata(): { readonly facts: readonly Fact[]; readonly removedFacts: readonly string[] } {
    if (this.#isNilext === this.#isNilextCommitted) return { facts: [], removedFacts: [] };
    this.#isNilextCommitted = this.#isNilext;
    return { facts: this.facts(), removedFacts: this.#isNilext ? [] : [nilextFact.name] };
  }
}
