import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, test } from 'node:test';
import { type CommandResult, endWithTests, quorate, quorateArguments } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** A TTL that is longer than the test takes. */
const long = ['--ttl', '3600', '--timeout', '5m'];

/** A command that runs until it is interrupted. */
class RunningCommand {
  readonly process: ChildProcess;
  output = '';

  constructor(cluster: TestCluster, args: readonly string[]) {
    this.process = spawn(process.execPath, [...quorateArguments, ...args], {
      env: { ...process.env, ...cluster.environment() },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    endWithTests(this.process);
    this.process.stdout?.on('data', (data: Buffer) => (this.output += data.toString()));
  }

  async prints(expected: RegExp): Promise<string> {
    await eventually(`it prints ${expected}`, () => assert.match(this.output, expected));
    return this.output;
  }

  async end(signal: 'SIGINT' | 'SIGTERM' = 'SIGINT'): Promise<number | null> {
    const closed = once(this.process, 'close');
    this.process.kill(signal);
    const [code] = (await closed) as [number | null];
    return code;
  }
}

describe('the commands for leases, locks and elections', () => {
  let cluster: TestCluster;

  before(async () => {
    cluster = await TestCluster.start({ members: 1 });
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  async function run(...args: readonly string[]): Promise<CommandResult> {
    // Options belong after the name of the command, but before the command that `lock` runs.
    const patient = args.toSpliced(args[0] === 'lease' ? 2 : 1, 0, '--timeout=5m');
    return quorate(patient, { environment: cluster.environment() });
  }

  async function succeeds(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await run(...args);
    assert.equal(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
    return stdout;
  }

  test('leases are granted, used, shown, renewed and revoked', async () => {
    assert.equal(
      await succeeds('lease', 'grant', '3600', '--id', '7b'),
      'lease 7b granted with TTL(3600s)\n',
    );
    await succeeds('put', 'leased', 'x', '--lease', '7b');
    assert.match(
      await succeeds('lease', 'timetolive', '7b', '--keys'),
      /^lease 7b granted with TTL\(3600s\), remaining\(\d+s\), attached keys\(\[leased\]\)\n$/,
    );
    assert.equal(
      await succeeds('lease', 'keep-alive', '7b', '--once'),
      'lease 7b keepalived with TTL(3600)\n',
    );
    assert.match(await succeeds('lease', 'list'), /^found 1 lease\n7b\n$/);
    const keeping = new RunningCommand(cluster, ['lease', 'keep-alive', '7b']);
    await keeping.prints(/keepalived/);
    assert.equal(await keeping.end(), 0);
    assert.equal(await succeeds('lease', 'revoke', '7b'), 'lease 7b revoked\n');
    assert.equal((await run('get', 'leased')).code, 3);
    assert.equal(await succeeds('lease', 'timetolive', '7b'), 'lease 7b already expired\n');
    assert.match((await run('lease', 'keep-alive', '7b', '--once')).stderr, /lease 7b expired or revoked/);
    assert.equal((await run('lease', 'revoke', '7b')).code, 1);
    assert.equal((await run('lease', 'revoke', 'xyz')).code, 2);
    await succeeds('put', 'session', 'x', '--ttl', '3600');
    assert.match(await succeeds('lease', 'list', '--json'), /"leases":\["[\da-f]+"\]/);
  });

  test('lock runs a command while it holds the lock, and returns its exit code', async () => {
    const script = 'echo "$QUORATE_LOCK_KEY $ETCD_LOCK_REV"; exit 7';
    const { code, stdout, stderr } = await run('lock', 'job', '--', 'sh', '-c', script);
    assert.deepEqual([code, stderr], [7, '']);
    assert.match(stdout, /^job\/[\da-f]+ \d+\n$/);
    assert.equal(await cluster.client.count({ prefix: 'job/' }), 0);
    assert.equal((await run('lock', 'job', 'no-such-command')).code, 2);
  });

  test('lock passes an interrupt on to its command', async () => {
    const script = 'trap "exit 7" TERM; echo runs; while :; do sleep 0.1; done';
    const holder = new RunningCommand(cluster, ['lock', 'ended', ...long, '--', 'sh', '-c', script]);
    await holder.prints(/runs/);
    assert.equal(await holder.end('SIGTERM'), 7);
    await succeeds('lock', 'ended', '--wait', '5m', 'true');
  });

  test('lock releases the lock when it is interrupted, and gives up after --wait', async () => {
    const holder = new RunningCommand(cluster, ['lock', 'job', ...long]);
    await holder.prints(/^job\/[\da-f]+\n$/);
    const { code, stderr } = await run('lock', 'job', '--wait', '300ms', 'true');
    assert.equal(code, 4, stderr);
    const next = new RunningCommand(cluster, ['lock', 'job', ...long]);
    await eventually('it waits', async () => {
      assert.equal(await cluster.client.count({ prefix: 'job/' }), 2);
    });
    assert.equal(await holder.end(), 0);
    await next.prints(/^job\/[\da-f]+\n$/);
    assert.equal(await next.end(), 0);
    assert.equal(await cluster.client.count({ prefix: 'job/' }), 0);
  });

  test('elect elects leaders, and --listen prints them', async () => {
    const listener = new RunningCommand(cluster, ['elect', 'scheduler', '--listen']);
    const first = new RunningCommand(cluster, ['elect', 'scheduler', 'one', ...long]);
    await first.prints(/^scheduler\/[\da-f]+\none\n$/);
    await listener.prints(/one/);
    const second = new RunningCommand(cluster, ['elect', 'scheduler', 'two', ...long]);
    await eventually('it waits', async () => {
      assert.equal(await cluster.client.count({ prefix: 'scheduler/' }), 2);
    });
    assert.equal(await first.end(), 0);
    await second.prints(/two/);
    await listener.prints(/one\n.*two\n$/s);
    assert.deepEqual([await second.end(), await listener.end()], [0, 0]);
    assert.equal((await run('elect', 'scheduler')).code, 2);
  });
});
