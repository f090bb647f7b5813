// The part of BullMQ that the benchmark uses.

export type Job = { readonly id: string };
export type JobOptions = { readonly removeOnComplete?: boolean | number; readonly delay?: number };

type Connected = {
  on(event: 'error', listener: (error: Error) => void): void;
  waitUntilReady(): Promise<unknown>;
  close(): Promise<void>;
};

export type Queue = Connected & {
  add(name: string, data: object, options: JobOptions): Promise<Job>;
  addBulk(jobs: readonly { name: string; data: object; opts: JobOptions }[]): Promise<Job[]>;
  getJobCounts(): Promise<Record<string, number>>;
};

export type Worker = Connected & { run(): Promise<void> };

export type Library = {
  readonly Queue: new (name: string, options: object) => Queue;
  readonly Worker: new (name: string, work: (job: Job) => Promise<void>, options: object) => Worker;
  readonly createPostgresBackend: unknown;
  setDefaultBackendFactory(factory: unknown): void;
};
