import type { BackupState } from '@quorate/protocol';
import { type Clock, type Timer, waitAtMost } from '@quorate/replica';
import { backupVerdict, exposureConcerns, type Listing, type Verdict } from '../diagnosis/backup-verdict.ts';

/** A listing is reused for a hundred times as long as it took, within these limits, because S3 charges for each one. */
const reuseMs = { min: 3_000, max: 60_000 };
/** A report waits so long for a listing. The member that asks waits two seconds. */
const waitMaxMs = 1_000;

/**
 * The state of the continuous backup for reports, corrected by the same listing as for `quorate doctor`. Only the writer
 * lists the bucket, and only while it is asked for reports.
 */
export class BackupWatch {
  readonly #clock: Clock;
  readonly #remembered: () => BackupState | undefined;
  readonly #list: () => Promise<Listing>;
  #firstRevision: number | undefined;
  #timer: Timer | null = null;
  #listing: Listing = {};
  #running: Promise<void> | null = null;
  #dueMs = -Infinity;

  /** `list` never rejects, and ends within seconds. The caller must call `stop`. */
  constructor(clock: Clock, remembered: () => BackupState | undefined, list: () => Promise<Listing>) {
    this.#clock = clock;
    this.#remembered = remembered;
    this.#list = list;
    this.#noteFirstRevision();
  }

  /** The oldest revision that the backup held when this member first knew it. */
  get firstRevision(): number | undefined {
    return this.#firstRevision;
  }

  async read(): Promise<Verdict> {
    const before = this.#remembered();
    if (before?.isWriter !== true) return { backup: before, concerns: [] };
    this.#firstRevision ??= before.oldest?.revision;
    if (this.#clock.monotonicMs() >= this.#dueMs) {
      this.#running ??= this.#listAgain();
      await waitAtMost(this.#clock, waitMaxMs, this.#running);
    }
    const nowMs = this.#clock.wallMs();
    const verdict = backupVerdict(this.#remembered(), this.#listing, nowMs, this.#firstRevision);
    // The state has a problem then, and the concern would repeat it.
    if (this.#listing.problem !== undefined) return { ...verdict, concerns: [] };
    return { ...verdict, concerns: [...verdict.concerns, ...exposureConcerns(this.#listing)] };
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** The leader repairs a loss by itself, perhaps before anybody asks for a report. */
  #noteFirstRevision(): void {
    this.#firstRevision ??= this.#remembered()?.oldest?.revision;
    if (this.#firstRevision === undefined)
      this.#timer = this.#clock.setTimer(1_000, () => this.#noteFirstRevision());
  }

  async #listAgain(): Promise<void> {
    const startedMs = this.#clock.monotonicMs();
    if (startedMs > this.#dueMs + reuseMs.max) this.#listing = {};
    this.#listing = await this.#list();
    const nowMs = this.#clock.monotonicMs();
    const isSound = this.#listing.check?.kind === 'restorable';
    const pauseMs = isSound ? Math.min(100 * (nowMs - startedMs), reuseMs.max) : 0;
    this.#dueMs = nowMs + Math.max(pauseMs, reuseMs.min);
    this.#running = null;
  }
}
