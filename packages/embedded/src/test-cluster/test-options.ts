import { type NameList, OptionNames, type QuorateClientOptions } from '@quorate/client';
import type { TestClientOptions, TestClusterOptions, TestRunOptions } from './test-cluster.ts';

const clusterNames: NameList<TestClusterOptions> = {
  members: true,
  seed: true,
  time: ['automatic', 'on-demand'],
  heartbeatIntervalMs: true,
  electionTimeoutMs: true,
};

const spellings = {
  members: ['size', 'clusterSize', 'nodes', 'replicas', 'count', 'memberCount'],
  heartbeatIntervalMs: ['heartbeat'],
  runs: ['numRuns', 'iterations', 'repeat', 'repeats'],
};

/** The options of the functions of `quorate/testing`. */
export const optionsOf = {
  openTestCluster: new OptionNames<TestClusterOptions>(clusterNames, {
    spellings,
    notes: { runs: 'Only withTestCluster runs a test several times.' },
    callback: 'Use withTestCluster(options, test).',
  }),
  withTestCluster: new OptionNames<TestRunOptions>(
    { ...clusterNames, runs: true },
    { spellings, callback: 'It takes options and one function: withTestCluster({}, test).' },
  ),
  until: new OptionNames<{ withinMs?: number }>(
    { withinMs: true },
    { spellings: { withinMs: ['timeout', 'waitMs'] }, notes: { timeoutMs: 'Limit the wait by withinMs.' } },
  ),
  sleep: new OptionNames<{ signal?: AbortSignal }>({ signal: true }),
} as const;

const simulated = 'The test cluster simulates the network, the time and chance.';
const simulatedOptions: Readonly<
  Record<Exclude<keyof QuorateClientOptions, keyof TestClientOptions>, string>
> = {
  endpoints: simulated,
  tls: simulated,
  keepalive: simulated,
  connect: simulated,
  clock: simulated,
  random: simulated,
};
const startProcessOptions = new OptionNames<object>(
  {},
  { notes: simulatedOptions, callback: 'Use process.run(code).' },
);

/** Checks what `startProcess` cannot leave to the client: the kind of its arguments, and options that it replaces. */
export function checkClientOptions(options: TestClientOptions, surplus: unknown): void {
  const unchecked =
    typeof options === 'object' && options !== null
      ? Object.fromEntries(Object.entries(options).filter(([name]) => Object.hasOwn(simulatedOptions, name)))
      : options;
  startProcessOptions.check('startProcess', unchecked, surplus);
}
