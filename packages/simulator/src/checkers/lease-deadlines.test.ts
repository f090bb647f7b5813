import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CommandBody, encodeCommand, MemoryEngine, Store } from '@quorate/kv';
import type { Input, RaftCore } from '@quorate/raft';
import type { Fault } from '../plan/fault.ts';
import { collectViolations, member, restoredCore, soloLog } from '../testing/cores.ts';
import { LeaseDeadlines } from './lease-deadlines.ts';

const tickMs = 100;
const writesMax = 10;

type SceneOptions = {
  readonly usesWallClock?: boolean;
  readonly clockRate?: number;
  readonly faults?: Fault[];
};

/** A lone voter with the lease 7 of ten seconds, which nothing ends. Each tick completes a round. */
class Scene {
  readonly checker: LeaseDeadlines;
  pendingWrites = 0;
  isIsolated = false;
  /** A voter that only the checker sees. */
  otherVoter: 'none' | 'silent' | 'answers' = 'none';
  readonly #violations = collectViolations();
  readonly #applied: Parameters<Store['apply']>[0][number][] = [{ index: 1, term: 1, data: null }];
  #store = Store.open(new MemoryEngine());
  #core: RaftCore = restoredCore(0, soloLog(0, []), { term: 1, commit: 1 });
  #nowMs = 0;

  constructor({ usesWallClock = false, clockRate = 1, faults = [] }: SceneOptions = {}) {
    const plan = {
      clockRates: [clockRate],
      tickMs,
      electionTimeoutTicks: 30,
      faults,
      limits: { pendingProposalsMax: writesMax },
    };
    this.checker = new LeaseDeadlines(this.#violations.report, plan, () => this.#nowMs * 1000);
    this.checker.memberStarted(member(0), this);
    this.#store.apply(this.#applied);
    this.#step({ type: 'campaign' });
    this.write({ $case: 'raiseVersion', raiseVersion: { version: 4 } });
    const leaseGrant = { ID: 7n, TTL: 10, forKeys: usesWallClock };
    this.write({ $case: 'leaseGrant', leaseGrant }, usesWallClock ? 1_000 : undefined);
  }

  get store(): Store {
    return this.#store;
  }

  measures(): { readonly pendingWrites: number } {
    return { pendingWrites: this.pendingWrites };
  }

  write(body: CommandBody, dateMs?: number): void {
    const data = encodeCommand({ requestId: undefined, body, dateMs });
    this.#step({ type: 'propose', proposals: [{ id: 1, data }] });
  }

  /** Lets the leader work, and returns the property of the first violation so far. */
  lead(forMs: number, stepMs = tickMs): string | null {
    for (const endMs = this.#nowMs + forMs; this.#nowMs < endMs; ) {
      this.#nowMs += stepMs;
      this.#step({ type: 'tick' });
    }
    return this.#violations.found[0]?.property ?? null;
  }

  /** The voter restarts, and leads in the next term. */
  changeLeader(afterMs: number): void {
    const { term, log } = this.#core.state;
    this.#nowMs += afterMs;
    const terms = Array.from({ length: log.lastIndex - 1 }, () => term);
    this.#core = restoredCore(0, soloLog(0, terms), { term, commit: log.lastIndex });
    this.#step({ type: 'campaign' });
  }

  /** Gives the voter another store with the same content, as another member has. */
  replaceStore(): void {
    this.#store = Store.open(new MemoryEngine());
    this.#store.apply(this.#applied);
  }

  #step(input: Input): void {
    const output = this.#core.step(input, this.#nowMs);
    for (const entry of output.entriesToApply) {
      const data = entry.kind === 'command' ? entry.data : null;
      const applied = { index: entry.index, term: entry.term, data };
      this.#applied.push(applied);
      this.#store.apply([applied]);
    }
    const from = member(1).id;
    const voters = [member(0).id, ...(this.otherVoter === 'none' ? [] : [from])];
    const seen = { state: this.#core.state, configuration: { voters } } as unknown as RaftCore;
    this.checker.coreStepped(member(0), seen, input, output);
    if (this.otherVoter === 'answers')
      this.checker.coreStepped(member(0), seen, { type: 'message', message: { from } } as Input, output);
    if (output.persist !== null) this.#step({ type: 'persisted', batch: output.persist.batch });
  }
}

const revoke: CommandBody = { $case: 'leaseRevoke', leaseRevoke: { id: 7n, expiredInTerm: 0 } };

for (const usesWallClock of [false, true]) {
  test(`finds ${usesWallClock ? 'the lease of a key' : 'a granted lease'} that outlasts its TTL`, () => {
    const scene = new Scene({ usesWallClock });
    assert.equal(scene.lead(10_000), null);
    assert.equal(scene.lead(1_500), 'lease-overdue');
  });
}

test('accepts a lease that has ended', () => {
  const scene = new Scene();
  scene.lead(10_000);
  scene.write(revoke);
  assert.equal(scene.lead(20_000), null);
});

for (const restart of ['a renewal', 'another grant of its id'] as const) {
  test(`counts anew after ${restart}`, () => {
    const scene = new Scene();
    scene.lead(9_000);
    if (restart === 'a renewal') scene.checker.renewalSeen(7n);
    else {
      scene.write(revoke);
      scene.write({ $case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 10 } });
    }
    assert.equal(scene.lead(10_000), null);
    assert.equal(scene.lead(1_500), 'lease-overdue');
  });
}

test('gives a slow leader rounds, and not a time', () => {
  const scene = new Scene();
  scene.lead(10_000);
  assert.equal(scene.lead(4 * 60_000, 60_000), null);
  assert.equal(scene.lead(60_000, 60_000), 'lease-overdue');
});

for (const obstacle of ['has too many writes', 'is isolated'] as const) {
  test(`counts no round while the leader ${obstacle}`, () => {
    const scene = new Scene();
    if (obstacle === 'is isolated') scene.isIsolated = true;
    else scene.pendingWrites = writesMax;
    assert.equal(scene.lead(20_000), null);
    scene.isIsolated = false;
    scene.pendingWrites = 0;
    assert.equal(scene.lead(1_000), 'lease-overdue');
  });
}

test('goes by the slowest clock', () => {
  const scene = new Scene({ clockRate: 0.8 });
  assert.equal(scene.lead(12_500), null);
  assert.equal(scene.lead(1_500), 'lease-overdue');
});

for (const [ledMs, leftMs] of [
  [4_000, 10_000],
  [9_000, 5_000],
] as const) {
  test(`gives a granted lease ${leftMs} ms under the next leader if the first has led for ${ledMs} ms`, () => {
    const scene = new Scene();
    scene.lead(ledMs);
    scene.changeLeader(60_000);
    assert.equal(scene.lead(leftMs), null);
    assert.equal(scene.lead(1_500), 'lease-overdue');
  });
}

test('counts the time without a leader for the lease of a key', () => {
  const scene = new Scene({ usesWallClock: true });
  scene.lead(1_000);
  scene.changeLeader(60_000);
  assert.equal(scene.lead(1_500), 'lease-overdue');
});

test('gives the lease of a key its whole TTL under the next leader once a clock has jumped', () => {
  const scene = new Scene({
    usesWallClock: true,
    faults: [{ kind: 'wall-clock-jump', atMs: 0, target: 0, byMs: -60_000 }],
  });
  scene.lead(9_000);
  scene.changeLeader(60_000);
  assert.equal(scene.lead(10_000), null);
  assert.equal(scene.lead(1_500), 'lease-overdue');
});

for (const [when, usesWallClock, hasJumped, otherVoter, leftMs] of [
  ['one election timeout for the clock of a silent voter', true, true, 'silent', 13_000],
  ['no time for the clocks if all voters answer', true, true, 'answers', 10_000],
  ['no time for the clocks if no key has a TTL', false, true, 'silent', 10_000],
  ['no time for the clocks if they are right', true, false, 'silent', 10_000],
] as const) {
  test(`gives a new leader ${when}`, () => {
    const scene = new Scene({
      faults: hasJumped ? [{ kind: 'wall-clock-jump', atMs: 0, target: 0, byMs: -60_000 }] : [],
    });
    if (usesWallClock)
      scene.write({ $case: 'leaseGrant', leaseGrant: { ID: 8n, TTL: 100, forKeys: true } }, 1_000);
    scene.otherVoter = otherVoter;
    scene.changeLeader(1_000);
    assert.equal(scene.lead(leftMs), null);
    assert.equal(scene.lead(1_500), 'lease-overdue');
  });
}

test('adds the round in which a put brings back the lease of a key, and no more', () => {
  const scene = new Scene();
  const [key, none] = [Uint8Array.of(1), new Uint8Array()];
  const put = { key, value: none, lease: 8n, prevKv: false, ignoreValue: false, ignoreLease: false };
  scene.write(revoke);
  scene.write({ $case: 'raiseVersion', raiseVersion: { version: 6 } });
  scene.write({ $case: 'putWithTtl', putWithTtl: { put, ttl: 10 } }, 1_000);
  scene.lead(1_000);
  scene.write({ $case: 'deleteRange', deleteRange: { key, rangeEnd: none, prevKv: false } }, 2_000);
  assert.equal(scene.store.lease(8n), undefined);
  scene.write({ $case: 'put', put }, 2_000);
  scene.lead(3_000, 3_000);
  assert.equal(scene.lead(9_000), null);
  assert.equal(scene.lead(1_500), 'lease-overdue');
});

test('adds no round to the lease of a key when another member begins to lead', () => {
  const scene = new Scene({ usesWallClock: true });
  scene.lead(1_000);
  scene.replaceStore();
  scene.changeLeader(0);
  scene.lead(100);
  scene.lead(3_000, 3_000);
  assert.equal(scene.lead(5_900), null);
  assert.equal(scene.lead(1_500), 'lease-overdue');
});
