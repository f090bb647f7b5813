import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import type { ProbeResult } from '@quorate/bench';

type Printed = {
  readonly samples: readonly { readonly startMs: number; readonly latencyMs: number | null }[];
  readonly isLeaseKept: boolean;
};

/** The program in benchmarks/go/probe, with the methods of `Probe`. */
export class GoProbe implements AsyncDisposable {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string>;

  private constructor(child: ChildProcessByStdio<Writable, Readable, null>) {
    this.#child = child;
    this.#lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  }

  static async start(program: string, endpoints: readonly string[]): Promise<GoProbe> {
    const probe = new GoProbe(spawn(program, endpoints, { stdio: ['pipe', 'pipe', 'inherit'] }));
    await probe.#nextLine();
    return probe;
  }

  async stop(): Promise<ProbeResult> {
    this.#child.stdin.end();
    const { samples, isLeaseKept } = JSON.parse(await this.#nextLine()) as Printed;
    return {
      samples: samples.map(({ startMs, latencyMs }) => ({ startMs, latencyMs: latencyMs ?? Infinity })),
      isLeaseKept,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill();
  }

  async #nextLine(): Promise<string> {
    const line = await this.#lines.next();
    if (line.done === true) throw new Error('the probe in Go has ended early; its error is above');
    return line.value;
  }
}
