import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@quorate/bench';
import type { StartProbe } from './measure-impairment.ts';

const page = join(import.meta.dirname, '../../../docs/operating/load-balancer.md');

export function hasHaproxy(): boolean {
  return spawnSync('haproxy', ['-v']).error === undefined;
}

/** Moves a configuration of the page on load balancers to a port of loopback, in front of three members (`host:port`). */
export function onLoopback(configuration: string, port: number, members: readonly string[]): string {
  const moved = configuration
    .replace(/10\.0\.0\.([123]):2379/g, (address, number) => members[Number(number) - 1] ?? address)
    .replaceAll('10.0.0.9', '127.0.0.1')
    .replace(/:2379\b/g, `:${port}`);
  assert.doesNotMatch(moved, /\b10\.\d+\.\d+\.\d+/, 'an address of the page was not replaced');
  return moved;
}

/** Gives a probe one address: that of an HAProxy with the documented configuration, which checks `healthPath`. */
export function behindHaproxy(start: StartProbe, healthPath: string): StartProbe {
  return async (endpoints, leader) => {
    const [documented] = /^listen quorate$[^`]+/m.exec(await readFile(page, 'utf8')) ?? [];
    assert(documented !== undefined, `${page} has no configuration for HAProxy`);
    await using stack = new AsyncDisposableStack();
    const directory = stack.use(await mkdtempDisposable(join(tmpdir(), 'quorate-bench-')));
    const file = join(directory.path, 'haproxy.cfg');
    const [port = 0] = await freePorts(1);
    // The first connection goes to the first server. At a follower, the client would not meet the unhealthy member.
    const members = [...endpoints.slice(leader), ...endpoints.slice(0, leader)].map(
      (url) => new URL(url).host,
    );
    await writeFile(file, onLoopback(documented, port, members).replace('/readyz', healthPath));
    execFileSync('haproxy', ['-c', '-f', file]); // With -q, it would not say why it cannot start.
    stack.use(spawn('haproxy', ['-q', '-db', '-f', file], { stdio: ['ignore', 'ignore', 'inherit'] }));
    // The probe retries its first call until HAProxy listens.
    const probe = stack.use(await start([`127.0.0.1:${port}`], 0));
    const running = stack.move();
    return { stop: () => probe.stop(), [Symbol.asyncDispose]: () => running.disposeAsync() };
  };
}
