import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FetchPause } from './fetch-pause.ts';

describe('a fetch pause', { concurrency: true }, () => {
  const check = {};

  it('is repeated before any fetch goes on, if a job has blocked through it', async () => {
    const fetchPause = new FetchPause();
    fetchPause.request(check);
    const waiting = fetchPause.wait();
    fetchPause.request(check);
    await waiting;
    assert.equal(fetchPause.isRequested, false);
  });

  it('ends although the process blocks for ever', async () => {
    const fetchPause = new FetchPause();
    fetchPause.request(check);
    using _blocks = setInterval(() => fetchPause.request(check), 1);
    await fetchPause.wait();
    assert.equal(fetchPause.isRequested, true);
  });
});
