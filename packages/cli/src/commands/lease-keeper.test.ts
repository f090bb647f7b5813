import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import test from 'node:test';
import { QuorateError } from '@quorate/client';
import { CliError } from '../cli-error.ts';
import { LeaseKeeper } from './lease-keeper.ts';

const ttlSeconds = 6;

/** A cluster with one lease. Its clock advances when the keeper pauses. */
class Outages {
  readonly stop = new AbortController();
  /** How long the answer to a renewal travels. */
  answerMs = 0;
  /** Tells whether renewals fail at a time, in seconds. */
  readonly #isOut: (atSeconds: number) => boolean;
  readonly #endSeconds: number;
  #nowMs = 0;

  constructor(isOut: (atSeconds: number) => boolean, endSeconds = Number.POSITIVE_INFINITY) {
    this.#isOut = isOut;
    this.#endSeconds = endSeconds;
  }

  /** Runs a keeper, and resolves to its output and its error. */
  async keep(once = false): Promise<{ stdout: string; stderr: string; error: unknown }> {
    const output = { stdout: new PassThrough(), stderr: new PassThrough() };
    const keeper = new LeaseKeeper({
      client: { renewLease: () => this.#renew() },
      id: 0x7bn,
      output,
      signal: this.stop.signal,
      time: { nowMs: () => this.#nowMs, pause: async (delayMs) => void (this.#nowMs += delayMs) },
    });
    const error: unknown = await keeper.keep(once).then(
      () => null,
      (reason: unknown) => reason,
    );
    output.stdout.end();
    output.stderr.end();
    return { stdout: await text(output.stdout), stderr: await text(output.stderr), error };
  }

  async #renew(): Promise<number> {
    const atSeconds = this.#nowMs / 1000;
    if (this.#isOut(atSeconds)) throw new QuorateError('unavailable', 'connection refused');
    this.#nowMs += this.answerMs;
    if (atSeconds >= 10) this.stop.abort();
    return Promise.resolve(atSeconds >= this.#endSeconds ? 0 : ttlSeconds);
  }
}

const kept = `lease 7b keepalived with TTL(${ttlSeconds})\n`;

test('a lease is renewed after each third of its TTL, until the signal is aborted', async () => {
  assert.deepEqual(await new Outages(() => false).keep(), {
    stdout: kept.repeat(6),
    stderr: '',
    error: null,
  });
  assert.equal((await new Outages(() => false).keep(true)).stdout, kept);
});

test('the wait for an answer is part of the pause between two renewals', async () => {
  const cluster = new Outages(() => false);
  cluster.answerMs = 2_500;
  assert.equal((await cluster.keep()).stdout, kept.repeat(5), 'each follows the answer to the one before');
});

test('a lease survives a short outage, which is reported once', async () => {
  const { stdout, stderr, error } = await new Outages((at) => at >= 2 && at < 5).keep();
  assert.equal(error, null);
  assert.equal(stdout, kept.repeat(5), 'at 0, 5, 7, 9 and 11 seconds');
  assert.equal(stderr, 'lease 7b not renewed yet: connection refused. Trying again for the remaining 4s.\n');
});

test('renewals end when the lease may have expired', async () => {
  const { stdout, error } = await new Outages((at) => at >= 2).keep();
  assert.equal(stdout, kept);
  assert(error instanceof CliError);
  assert.equal(error.exitCode, 4);
  assert.equal(error.message, 'lease 7b could not be renewed within its TTL(6s): connection refused');
});

test('a lease that has ended, or a failure of the first renewal, is an error at once', async () => {
  assert.match(String((await new Outages(() => false, 2).keep()).error), /lease 7b expired or revoked/);
  assert.match(String((await new Outages(() => true).keep()).error), /connection refused/);
});
