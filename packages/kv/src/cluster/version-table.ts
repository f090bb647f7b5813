import { firstRaisedVersion, versionOfCommand } from '../commands/cluster-version.ts';
import type { DecodedCommand } from '../commands/command.ts';
import type { Fact } from '../engine/engine.ts';
import { decodeState, firstFormatVersion } from '../store-state.ts';

/** The metadata that only commands of version 2 leave: client sessions and their clock, users, roles and settings. */
const entryOfVersion2 = /^(?:session[/-]|auth(?:$|-)|user\/|role\/)/;

/** The cluster version as the state machine knows it. */
export class VersionTable {
  #formatVersion = firstFormatVersion;
  /** The version that commands or metadata entries have used without a raise. */
  #usedVersion = 1;

  get clusterVersion(): number {
    return Math.max(this.#formatVersion, this.#usedVersion);
  }

  /** The format of the state and its snapshots. Only a raise changes it, so that earlier releases open them until then. */
  get formatVersion(): number {
    return this.#formatVersion;
  }

  /** Restores the version from an engine's metadata. */
  restore(facts: readonly Fact[]): void {
    this.#formatVersion = decodeState(facts).formatVersion;
    if (facts.some(({ name }) => entryOfVersion2.test(name))) this.#usedVersion = 2;
  }

  /** Called with every command in the log. Releases of version 2 propose theirs without a raise. */
  note(command: DecodedCommand): void {
    if (this.clusterVersion === 1 && versionOfCommand(command.body, command) === 2) this.#usedVersion = 2;
  }

  raise(version: number): void {
    if (version >= firstRaisedVersion) this.#formatVersion = Math.max(this.#formatVersion, version);
  }
}
