import type { MirrorListener } from './prefix-mirror.ts';
import type { Step } from './mirror.ts';

/** The most memory for the steps that one loop has not taken yet. */
const backlogMaxBytes = 4 * 1024 * 1024;

/** Queues the steps that one `for await` loop over a live value has not consumed yet. */
export class StepBuffer<Value> implements MirrorListener<Value> {
  /** True at first, and after steps were dropped. The loop then skips to the mirror's current state. */
  mustCatchUp = true;
  #steps: { readonly step: Step<Value>; readonly bytes: number }[] = [];
  #bytes = 0;
  #wake: (() => void) | null = null;

  stepped(step: Step<Value>, bytes: number): void {
    if (this.mustCatchUp) return;
    this.#steps.push({ step, bytes });
    this.#bytes += bytes;
    if (this.#bytes > backlogMaxBytes) {
      this.mustCatchUp = true;
      this.#steps = [];
      this.#bytes = 0;
    }
    this.#wake?.();
  }

  ended(): void {
    this.#wake?.();
  }

  take(): Step<Value> | null {
    const first = this.#steps.shift();
    this.#bytes -= first?.bytes ?? 0;
    return first?.step ?? null;
  }

  /** Removes all steps, and merges them into one step that has the last change of each key. */
  takeAll(): Step<Value> | null {
    const steps = this.#steps.splice(0).map(({ step }) => step);
    this.#bytes = 0;
    const last = steps.at(-1);
    if (last === undefined) return null;
    const byKey = new Map(steps.flatMap(({ changes }) => changes).map((change) => [change.key, change]));
    return { ...last, changes: [...byKey.values()] };
  }

  /** Resolves when the next step arrives, or when the mirror ends. */
  async news(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
  }
}
