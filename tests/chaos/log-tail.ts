import { createReadStream, statSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberProcess } from '../system/harness/member-process.ts';

const timeoutMs = 30_000;
const pollMs = 20;

/** What a member logs from now on. */
export class LogTail {
  readonly #file: string;
  readonly #start: number;

  constructor(member: MemberProcess) {
    this.#file = member.plan.logFile;
    this.#start = statSync(this.#file).size;
  }

  /** Waits until the words have come so often. Resolves to false after half a minute: other faults may prevent it. */
  async says(words: string, times = 1): Promise<boolean> {
    for (const endMs = performance.now() + timeoutMs; performance.now() < endMs; await sleep(pollMs)) {
      const said = await text(createReadStream(this.#file, { start: this.#start }));
      if (said.split(words).length > times) return true;
    }
    return false;
  }
}
