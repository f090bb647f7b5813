import { type DecodedCommand, decodeCommand } from '@quorate/kv';

/** A shorter command is decoded again, which is cheaper than to look for it among thousands. */
const keptMinBytes = 4 * 1024;
/** The most encoded bytes of all commands that are kept. Decoded, they take several times as much. */
const keptMaxBytes = 1024 * 1024;

/**
 * A follower decodes each command when it arrives, to check it. This keeps the result until the command is applied, which
 * spares a busy follower a tenth of its work.
 */
export class DecodedCommands {
  /** In the order of their arrival. */
  readonly #kept: { readonly data: Uint8Array; readonly command: DecodedCommand }[] = [];
  #bytes = 0;

  /** Decodes a command, and may keep it. Throws as `decodeCommand` does. */
  add(data: Uint8Array): void {
    const command = decodeCommand(data);
    if (data.length < keptMinBytes || data.length > keptMaxBytes) return;
    this.#kept.push({ data, command });
    this.#bytes += data.length;
    while (this.#bytes > keptMaxBytes) this.#drop(1);
  }

  /**
   * Returns the command of this very array, or undefined if it is not kept. Forgets it and all earlier ones, which were
   * applied or have not entered the log.
   */
  take(data: Uint8Array): DecodedCommand | undefined {
    if (data.length < keptMinBytes) return undefined;
    const index = this.#kept.findIndex((each) => each.data === data);
    const command = this.#kept[index]?.command;
    this.#drop(index + 1);
    return command;
  }

  #drop(count: number): void {
    for (const { data } of this.#kept.splice(0, count)) this.#bytes -= data.length;
  }
}
