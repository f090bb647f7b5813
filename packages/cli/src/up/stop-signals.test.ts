import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StopSignals } from './stop-signals.ts';

// Windows sends SIGINT at Ctrl-C, SIGBREAK at Ctrl-Break, and SIGHUP when the console is closed.
for (const signal of ['SIGINT', 'SIGBREAK', 'SIGHUP', 'SIGTERM'] as const) {
  test(`${signal} asks for a clean stop`, async () => {
    using signals = new StopSignals();
    assert.equal(process.emit(signal, signal), true);
    await signals.first;
  });
}
