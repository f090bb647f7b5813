import { HistoryStart, type RaiseVersion } from '@quorate/protocol';
import { firstRaisedVersion, versionOfCommand } from '../commands/cluster-version.ts';
import type { DecodedCommand } from '../commands/command.ts';
import { invalidMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';
import { toBytes, toKey } from '../key-range.ts';
import { decodeState, firstFormatVersion } from '../store-state.ts';

/** The metadata that only commands of version 2 leave: client sessions and their clock, users, roles and settings. */
const entryOfVersion2 = /^(?:session[/-]|auth(?:$|-)|user\/|role\/)/;

/** The metadata entry that exists while the cluster takes nilext writes. */
const nilextFact: Fact = { name: 'nilext', content: Uint8Array.of(1) };

const historyStartName = 'history-start';

const raisedRevisionName = 'version-4-end';

/** The read-only part of the table that the store exposes. */
export type StoreVersions = Pick<
  VersionTable,
  'clusterVersion' | 'formatVersion' | 'isNilext' | 'historyStart' | 'version4EndRevision'
>;

/** What the raises of the cluster version have set: the version, the nilext mode, and the history id. */
export class VersionTable {
  #formatVersion = firstFormatVersion;
  /** The version that commands or metadata entries have used without a raise. */
  #usedVersion = 1;
  #isNilext = false;
  #isNilextCommitted = false;
  #historyStart: HistoryStart | null = null;
  #isHistoryStartCommitted = true;
  #raisedRevision = 0;
  #isRaisedRevisionCommitted = true;

  get clusterVersion(): number {
    return Math.max(this.#formatVersion, this.#usedVersion);
  }

  /**
   * The format of the state and its snapshots. Only a raise changes it, so earlier releases can open both until the
   * first raise.
   */
  get formatVersion(): number {
    return this.#formatVersion;
  }

  /** Whether the cluster takes nilext writes. Null before the first raise: each member then follows its own option. */
  get isNilext(): boolean | null {
    return this.#formatVersion < firstRaisedVersion ? null : this.#isNilext;
  }

  /**
   * The latest start of a timeline. A restored or recovered cluster inherits that of its source at first, so check its
   * `clusterId`.
   */
  get historyStart(): Readonly<HistoryStart> | null {
    return this.#historyStart;
  }

  /** The revision at which the cluster left version 4, and began to keep emptied leases. 0 if it has not. */
  get version4EndRevision(): number {
    return this.#raisedRevision;
  }

  /** Restores the version from an engine's metadata. Throws an EngineError. */
  restore(facts: readonly Fact[]): void {
    this.#formatVersion = decodeState(facts).formatVersion;
    if (facts.some(({ name }) => entryOfVersion2.test(name))) this.#usedVersion = 2;
    this.#isNilext = facts.some(({ name }) => name === nilextFact.name);
    this.#isNilextCommitted = this.#isNilext;
    const start = facts.find(({ name }) => name === historyStartName);
    this.#historyStart = start === undefined ? null : decodeHistoryStart(start.content);
    const raised = facts.find(({ name }) => name === raisedRevisionName)?.content;
    this.#raisedRevision = raised === undefined ? 0 : Number(toKey(raised));
    if (!Number.isSafeInteger(this.#raisedRevision)) throw invalidMetadata(raisedRevisionName);
    this.#isRaisedRevisionCommitted = true;
    this.#isHistoryStartCommitted = true;
  }

  /** Called with every command in the log, because releases of version 2 use its commands without a raise. */
  note(command: DecodedCommand): void {
    if (this.clusterVersion === 1 && versionOfCommand(command.body, command) === 2) this.#usedVersion = 2;
  }

  raise({ version, isNilext, historyStart }: RaiseVersion, revision: number): void {
    if (version < firstRaisedVersion) return;
    if (this.#formatVersion === 4 && version > 4) {
      this.#raisedRevision = revision;
      this.#isRaisedRevisionCommitted = false;
    }
    if (this.#formatVersion < firstRaisedVersion) this.#isNilext = isNilext;
    this.#formatVersion = Math.max(this.#formatVersion, version);
    // A cluster keeps its first history id.
    if (historyStart === undefined || historyStart.clusterId === this.#historyStart?.clusterId) return;
    this.#historyStart = historyStart;
    this.#isHistoryStartCommitted = false;
  }

  switchNilext(isOn: boolean): void {
    this.#isNilext = isOn;
  }

  facts(): readonly Fact[] {
    const start = this.#historyStart;
    const raised = { name: raisedRevisionName, content: toBytes(String(this.#raisedRevision)) };
    return [
      ...(this.#raisedRevision === 0 ? [] : [raised]),
      ...(this.#isNilext ? [nilextFact] : []),
      ...(start === null ? [] : [{ name: historyStartName, content: HistoryStart.encode(start).finish() }]),
    ];
  }

  /** What has changed since the last call, for the engine. */
  takeMetadata(): MetadataChanges {
    const isCommitted = this.#isNilext === this.#isNilextCommitted && this.#isHistoryStartCommitted;
    if (isCommitted && this.#isRaisedRevisionCommitted) return { facts: [], removedFacts: [] };
    this.#isRaisedRevisionCommitted = true;
    this.#isHistoryStartCommitted = true;
    this.#isNilextCommitted = this.#isNilext;
    return { facts: this.facts(), removedFacts: this.#isNilext ? [] : [nilextFact.name] };
  }
}

function decodeHistoryStart(content: Uint8Array): HistoryStart {
  try {
    return HistoryStart.decode(content);
  } catch (error) {
    throw invalidMetadata(historyStartName, error);
  }
}
