import assert from 'node:assert/strict';
import { test } from 'node:test';
import { features } from './draw-features.ts';
import { drawPlan } from './draw-plan.ts';
import { slipKinds } from './draw-slips.ts';
import { impairmentKinds, scheduledFaultKinds } from './fault.ts';
import { fixedSeeds } from './testing/fixed-seeds.ts';
import type { RunPlan } from './plan.ts';

test('if clocks drift, the clocks of added members drift, too', () => {
  const { members, spares, clockRates } = drawPlan(1, {
    faults: ['membership', 'clock-drift'],
    allFaults: true,
  });
  assert(spares > 0);
  assert.equal(clockRates.length, members + spares);
  assert(clockRates.every((rate) => rate !== 1 && rate >= 0.92 && rate <= 1.08));
});

test('the fixed seeds draw everything between them', () => {
  const drawn = fixedSeeds.map((seed) => traitsOf(drawPlan(seed, {})));
  const names = features
    .map(({ name }) => name)
    .filter(
      (name) => !['balancer', 'slips', 'http', 'services', 'bulk', 'quotas', 'fixedLock'].includes(name),
    );
  const alone = [
    [
      'vanilla',
      'pipelined',
      'nilext',
      'read-index',
      'lease',
      'memory',
      'durable-memory',
      'sqlite',
      'lmdb',
      'segments',
    ],
    ['watchers', 'leases', 'locks', 'users', 'jobs', 'retention', 'version 1', 'version 3', 'version 5'],
    [...scheduledFaultKinds, ...impairmentKinds, 'mode', 'raise'],
    ['hidden members', 'followed members', 'overload', 'wandering links', 'bulk'],
    [
      ...slipKinds,
      'restore-each',
      'restore-one',
      'told new',
      'patient',
      'lone slip',
      'slip with partition',
      'slip with disk-full',
      'slip with backup',
      'lost log',
      'version 4',
      'version 6',
      'version 7',
    ],
  ].flat();
  const together = [
    [...names, 'sqlite', 'release', 'membership'],
    ['progress', 'membership', 'slow flushes'],
    ['progress', 'backup'],
    ...[
      'vanilla',
      'pipelined',
      'nilext',
      'ballast',
      'memberLimits',
      'segments',
      'sqlite',
      'lmdb',
      'version 6',
      'version 7',
    ].map((trait) => ['quotas', trait]),
    ['held version', 'version 6'],
    ['held version', 'version 7'],
    ['fixedLock', 'ballast'],
    ['fixedLock', 'quotas'],
    ['services', 'release'],
    ['services', 'nilext'],
    ['http', 'users'],
    ['http', 'nilext'],
    ['http', 'balanced by request'],
    ['progress', 'pause', 'balanced by connection'],
    ['progress', 'pause', 'balanced by request'],
    ['balanced by request', 'watchers', 'locks'],
  ];
  const missing = [...alone.map((trait) => [trait]), ...together].filter(
    (wanted) => !drawn.some((traits) => wanted.every((trait) => traits.has(trait))),
  );
  assert.deepEqual(missing, []);
});

test('a choice switches one feature, and leaves the faults as they are', () => {
  for (const { name } of features) {
    const [on, off] = [drawPlan(11, { [name]: true }), drawPlan(11, { [name]: false })];
    assert.notEqual(on[name], undefined);
    assert.equal(off[name], undefined);
    assert.deepEqual(on.faults, off.faults);
  }
});

function traitsOf(plan: RunPlan): ReadonlySet<string> {
  const { mode, reads, engine, versions, faults, watch, leases, locks, access, jobs, disk } = plan;
  const parts = {
    ...Object.fromEntries(features.map(({ name }) => [name, plan[name]])),
    progress: plan.progress,
    overload: plan.overload,
    retention: plan.retention,
    'held version': versions?.isHeld,
    'hidden members': plan.balancer?.hidesMembers,
    'followed members': plan.balancer?.followsMembers,
    watchers: watch.clients,
    leases: leases.clients,
    locks: locks.clients,
    users: access.users,
    jobs: jobs.workers,
    'wandering links': plan.network.wanderEveryUs,
    'slow flushes': disk.syncMeanUs >= 8000,
  };
  const present = Object.entries(parts).filter(([, part]) => Boolean(part));
  const kinds = faults.map(({ kind }) => kind);
  return new Set([
    mode,
    reads,
    engine,
    `version ${versions?.old}`,
    `balanced by ${plan.balancer?.by}`,
    ...kinds,
    ...traitsOfSlip(plan),
    ...present.map(([name]) => name),
  ]);
}

function traitsOfSlip({ slips, members }: RunPlan): readonly string[] {
  if (slips === undefined) return [];
  return [
    slips.kind,
    slips.isToldNew ? 'told new' : 'patient',
    ...(slips.kind === 'second-restore' ? [slips.first, slips.second] : []),
    ...('losesLog' in slips && slips.losesLog ? ['lost log'] : []),
    ...(slips.troubles ?? []).map((trouble) => `slip with ${trouble}`),
    ...(slips.hasBackup === true ? ['slip with backup'] : []),
    ...(members === 1 ? ['lone slip'] : []),
  ];
}
