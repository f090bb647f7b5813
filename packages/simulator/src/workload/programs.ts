import { type QuorateClient, QuorateError } from '@quorate/client';
import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import { ClientProcess, type ClientProcessOptions } from '../clients/client-process.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';

/** The parts of a run that its workloads use. */
export type RunParts = { readonly kernel: Kernel; readonly trace: Trace; readonly cluster: Cluster };

/** What an application has: a process with a real client, random numbers of its own, and the run's time and trace. */
export type Program = RunParts & {
  readonly name: string;
  readonly process: ClientProcess;
  readonly client: QuorateClient;
  readonly random: RandomStream;
};

/** The applications of a workload. It runs each in a process of its own, as a service manager does. */
export class Programs {
  readonly #parts: RunParts;
  readonly #processes = new Map<string, ClientProcess>();

  constructor(parts: RunParts) {
    this.#parts = parts;
  }

  /** Runs `main`. When it returns, its process is killed with whatever it holds, and a new process runs it again. */
  start(name: string, options: ClientProcessOptions, main: (program: Program) => Promise<void>): void {
    const random = seededRandom(this.#parts.cluster.plan.seed, `program.${name}`);
    const run = async (): Promise<void> => {
      const client = { timeoutMs: 1500, preferLeader: random.chance(0.5), ...options.client };
      const process = new ClientProcess({ ...this.#parts, name, random }, { ...options, client });
      this.#processes.set(name, process);
      await main({ ...this.#parts, name, process, client: process.client, random });
      if (!process.life.alive) return;
      process.kill();
      launch();
    };
    // End the run at once. Otherwise the missing program could cause another violation first.
    const fail = (error: unknown): void =>
      void this.#parts.kernel.schedule(0, () => {
        throw error;
      });
    const launch = (): void => void run().catch(fail);
    launch();
  }

  /** Kills all processes for good. */
  stop(): void {
    for (const process of this.#processes.values()) process.kill();
  }
}

/** Resolves to the result of a call, or to the client's error. Any other error is a violation. */
export async function outcomeOf<Result>(call: Promise<Result>): Promise<Result | QuorateError> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof QuorateError) return error;
    throw error;
  }
}
