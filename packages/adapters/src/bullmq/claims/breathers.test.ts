import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Breathers } from './breathers.ts';

describe('a breather', { concurrency: true }, () => {
  const check = {};

  it('is repeated before any claim goes on, if a job has blocked through it', async () => {
    const breathers = new Breathers();
    breathers.ask(check);
    const claim = breathers.take();
    breathers.ask(check);
    await claim;
    assert.equal(breathers.areWanted, false);
  });

  it('ends although the process blocks for ever', async () => {
    const breathers = new Breathers();
    breathers.ask(check);
    using _blocks = setInterval(() => breathers.ask(check), 1);
    await breathers.take();
    assert.equal(breathers.areWanted, true);
  });
});
