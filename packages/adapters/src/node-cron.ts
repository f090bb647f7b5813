import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { OptionNames, QuorateError } from '@quorate/client';
import type { RunCoordinator } from 'node-cron';
import { adapterNames, type AdapterOptions, adapterSpellings, KeySpace } from './key-space.ts';
import { checkPeerVersion } from './peer-version.ts';
import { inSteps } from './steps.ts';

/**
 * How long a claim remains at least. Processes whose clocks are late, or that wait for a random delay, must still find
 * it. node-cron's own lease of 30 seconds is a hint for coordinators that lock the job itself.
 */
const claimMs = 60 * 60 * 1000;

const coordinatorOptions = new OptionNames<AdapterOptions>(adapterNames, { spellings: adapterSpellings });

/**
 * Lets one process of many run a job: `cron.setRunCoordinator(new QuorateRunCoordinator({ client }))`, and give jobs
 * `{ name, distributed: true }`.
 *
 * The first process that claims a due time runs it. If that process dies, the run is not repeated. Without a majority
 * of the cluster no process runs it.
 */
export class QuorateRunCoordinator implements RunCoordinator {
  readonly #space: KeySpace;

  constructor(options: AdapterOptions) {
    coordinatorOptions.check('QuorateRunCoordinator', options, arguments[1]);
    // Older releases ignore `distributed`, so every process would run every job.
    checkPeerVersion('QuorateRunCoordinator', 'node-cron', '4.4.1');
    const { client, prefix = 'node-cron/' } = options;
    this.#space = new KeySpace(client, prefix);
  }

  /** `key` names the job and the due time. Rejects with a `QuorateError` if the cluster does not answer. */
  async shouldRun(key: string, ttlMs: number): Promise<boolean> {
    // The value tells people where the job ran, and this call whether the claim is its own.
    const value = `${hostname()} ${process.pid} ${randomUUID()}`;
    const claim = { name: key, value, ttlMs: Math.max(ttlMs, claimMs) };
    return inSteps(async (step) => {
      try {
        return (await step(this.#space.putIf(0, claim))) !== null;
      } catch (error) {
        if (!(error instanceof QuorateError && error.outcome === 'unknown')) throw error;
        // The claim may have succeeded. Then nobody else will run the job.
        if ((await this.#space.putIf(0, claim)) !== null) return true;
        return (await this.#space.get(key))?.text() === value;
      }
    });
  }
}
