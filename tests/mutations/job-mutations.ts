import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, tests } from './mutation.ts';

const jobs = 'packages/client/src/jobs';
const jobTests = tests(`${jobs}/scheduled-job.test.ts`);
const simulatedJobs = tests('tests/system/simulated-jobs.long.test.ts');

/** Faults that let a due time of a job begin twice, or never. */
export const jobMutations: readonly Mutation[] = [
  {
    name: 'job-claimed-without-condition',
    fault: 'a process claims a due time that another has claimed since it looked',
    edits: [
      {
        file: `${jobs}/job-records.ts`,
        find: '.if(this.#unchanged(state))\n      .then(...writes)',
        replace: '.then(...writes)',
      },
    ],
    detectors: [simulateOnly('workers', 100, '--operations', '60'), simulatedJobs, jobTests],
  },
  {
    name: 'job-run-without-a-lease',
    fault: 'a run begins although its lease was lost after the claim',
    edits: [
      {
        file: `${jobs}/scheduled-job.ts`,
        find: 'if (this.#closing.signal.aborted || lease.safeForMs === 0) {',
        replace: 'if (this.#closing.signal.aborted) {',
      },
    ],
    detectors: [jobTests],
  },
  {
    name: 'job-repeated-without-permission',
    fault: 'a run whose process died is repeated although the job does not permit that',
    edits: [
      {
        file: `${jobs}/scheduled-job.ts`,
        find: 'attempt < definition.attemptsMax',
        replace: 'attempt <= definition.attemptsMax',
      },
    ],
    detectors: [jobTests],
  },
  {
    name: 'job-ended-by-a-stranger',
    fault: 'the late end of a run is recorded although another process has repeated the run',
    edits: [
      {
        file: `${jobs}/job-records.ts`,
        find: '.if(this.#isOurs(run, fencingToken)).then(this.#put(ended))',
        replace: '.then(this.#put(ended))',
      },
    ],
    detectors: [jobTests],
  },
  {
    name: 'job-interrupted-run-counts-as-failed',
    fault: 'a run that was told to stop is recorded as failed, so that nobody repeats it',
    edits: [
      {
        file: `${jobs}/scheduled-job.ts`,
        find: 'if (failure !== null && signal.aborted) return;',
        replace: '',
      },
    ],
    detectors: [jobTests],
  },
];
