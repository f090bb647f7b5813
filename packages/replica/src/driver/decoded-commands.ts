import { type DecodedCommand, decodeCommand } from '@quorate/kv';

/**
 * Only the last two commands below this size are kept: decoding one again is cheaper than searching among thousands.
 */
const keptMinBytes = 4 * 1024;
/** The most encoded bytes of all commands that are kept. Decoded, they take several times as much. */
const keptMaxBytes = 1024 * 1024;

type Kept = { readonly data: Uint8Array; readonly command: DecodedCommand };

/**
 * A follower decodes each command when it arrives, to check it. This keeps the result until the command is applied, which
 * spares a busy follower a tenth of its work.
 */
export class DecodedCommands {
  /** In the order of their arrival. */
  readonly #kept: Kept[] = [];
  #bytes = 0;
  /** When writes come one at a time, a follower learns of a write's commit only when the next write arrives. */
  #lastShort: Kept | null = null;
  #previousShort: Kept | null = null;

  /** Decodes a command, and may keep it. Throws as `decodeCommand` does. */
  add(data: Uint8Array): void {
    const command = decodeCommand(data);
    if (data.length < keptMinBytes) {
      this.#previousShort = this.#lastShort;
      this.#lastShort = { data, command };
      return;
    }
    if (data.length > keptMaxBytes) return;
    this.#kept.push({ data, command });
    this.#bytes += data.length;
    while (this.#bytes > keptMaxBytes) this.#drop(1);
  }

  /**
   * Returns the command that was decoded from this same array object, or undefined if it is not kept. Forgets that
   * command and all earlier ones, which were applied or have not entered the log.
   */
  take(data: Uint8Array): DecodedCommand | undefined {
    if (data.length < keptMinBytes) return this.#takeShort(data);
    const index = this.#kept.findIndex((each) => each.data === data);
    const command = this.#kept[index]?.command;
    this.#drop(index + 1);
    return command;
  }

  #takeShort(data: Uint8Array): DecodedCommand | undefined {
    const kept = this.#lastShort?.data === data ? this.#lastShort : this.#previousShort;
    if (kept?.data !== data) return undefined;
    this.#previousShort = null;
    if (kept === this.#lastShort) this.#lastShort = null;
    return kept.command;
  }

  #drop(count: number): void {
    for (const { data } of this.#kept.splice(0, count)) this.#bytes -= data.length;
  }
}
