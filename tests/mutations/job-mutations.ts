import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, tests } from './mutation.ts';

const jobs = 'packages/client/src/jobs';
const jobTests = tests(`${jobs}/scheduled-job.test.ts`);
const simulatedJobs = tests('tests/system/simulated-jobs.long.test.ts');

/** Faults that let a due time of a job begin twice. */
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
];
