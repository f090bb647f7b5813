import type { Life } from '../host/life.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import type { RunPlan } from '../plan/plan.ts';
import type { RunParts } from '../workload/programs.ts';

/** A leader takes its date for right within a second and half a round trip. */
export const unnoticedSkewMs = 1500;
/** A restore by time gives a state that was the latest at most this long before. */
const precisionMs = 200;

/** When a revision first showed on any member, by the true date, and which process uploaded it first. */
type Birth = { readonly dateMs: number; readonly life: Life | null; readonly term: number; uploader?: Life };

/** The true dates of the revisions, and how well the members could know them. */
export class Timeline {
  readonly #parts: RunParts;
  readonly #areClocksRight: boolean;
  /** By revision. */
  readonly #births: Birth[] = [0, 1].map(() => ({ dateMs: -Infinity, life: null, term: 0 }));
  /** The errors of the date that no majority of right clocks contradicted. */
  readonly #believedOffsetsMs = new Set([0]);
  #uploaded = 0;

  constructor({ clockRates, faults }: RunPlan, parts: RunParts) {
    this.#areClocksRight = clockRates.every((rate) => rate === 1) && !faults.some((fault) => 'byMs' in fault);
    this.#parts = parts;
  }

  get nowMs(): number {
    return wallOriginMs + this.#parts.kernel.nowUs / 1000;
  }

  get revision(): number {
    return this.#births.length - 1;
  }

  applied(host: number, term: number): void {
    const { life = null, store = null } = this.#parts.cluster.at(host) ?? {};
    if (store === null || store.isInstalling) return;
    while (this.revision < store.revision) this.#births.push({ dateMs: this.nowMs, life, term });
    this.noteClocks();
  }

  uploaded(life: Life, revision: number): void {
    for (const birth of this.#births.slice(this.#uploaded + 1, revision + 1)) birth.uploader = life;
    this.#uploaded = Math.max(this.#uploaded, revision);
  }

  noteClocks(): void {
    const { members, plan } = this.#parts.cluster;
    const wrong = members.map(({ skew }) => skew.wallOffsetMs).filter((offsetMs) => offsetMs !== 0);
    if (plan.spares === 0 && 2 * wrong.length < plan.members) return;
    for (const offsetMs of wrong) this.#believedOffsetsMs.add(offsetMs);
  }

  /** The oldest revision that may stand for a date, and the first that is too late for it. */
  around(dateMs: number): { readonly first: number; readonly last: number } {
    const { tickMs, electionTimeoutTicks } = this.#parts.cluster.plan;
    const errorMs = this.#areClocksRight ? 2 : unnoticedSkewMs;
    const handoverMs = this.isWitnessed(dateMs) ? 0 : tickMs * electionTimeoutTicks;
    return {
      first: this.#revisionAt(dateMs - precisionMs - handoverMs - errorMs),
      last: this.#revisionAt(dateMs + errorMs) + 1,
    };
  }

  /** Null if `revision` is the state of that date, or of the end of a backup that goes to `newest`. */
  wrongRevision(dateMs: number, revision: number, newest: number): string | null {
    for (const offsetMs of this.#believedOffsetsMs) {
      const { first, last } = this.around(dateMs - offsetMs);
      if (revision >= Math.min(first, newest) && revision < last) return null;
    }
    const [fromMs, toMs] = [revision, revision + 1].map((one) =>
      Math.round((this.#births[one]?.dateMs ?? Infinity) - wallOriginMs),
    );
    return `gave revision ${revision}, the latest from ${fromMs} to ${toMs} ms, but ${dateMs - wallOriginMs} ms had revision ${this.#revisionAt(dateMs)}`;
  }

  /** Whether one leader with a right clock made and uploaded the revisions on both sides of a date. */
  isWitnessed(dateMs: number): boolean {
    const births = this.#births.slice(
      this.#revisionAt(dateMs - precisionMs),
      this.#revisionAt(dateMs + precisionMs) + 2,
    );
    const [first] = births;
    return (
      this.#areClocksRight &&
      births.every(
        ({ life, term, uploader }) => life === first?.life && term === first.term && uploader === life,
      )
    );
  }

  #revisionAt(dateMs: number): number {
    return this.#births.findLastIndex((birth) => birth.dateMs <= dateMs);
  }
}
