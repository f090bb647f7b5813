import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/raft/testing';
import type { DiskOperation, MemoryFileSystem } from '@quorate/storage/testing';
import { Life } from '../host/life.ts';
import { Kernel } from '../kernel/kernel.ts';
import { Trace } from '../kernel/trace.ts';
import { SimulatedDisk } from './simulated-disk.ts';

/** A host with one process. */
class Host {
  readonly kernel = new Kernel();
  readonly disk = new SimulatedDisk({ accessMeanUs: 10, syncMeanUs: 100 }, seededRandom(3, 'disk'));
  readonly life = new Life(this.kernel);
  readonly reached: DiskOperation['kind'][] = [];
  readonly files: MemoryFileSystem = this.disk.mount({
    kernel: this.kernel,
    life: this.life,
    trace: new Trace(this.kernel, 'off'),
    who: 'n1',
    reached: (operation) => this.reached.push(operation),
  });

  /** Runs simulated time until nothing happens any more. */
  async run(work: Promise<void>): Promise<void> {
    const running = this.kernel.run(Number.MAX_SAFE_INTEGER, () => false);
    await Promise.race([work, running]);
    await running;
  }

  kill(): void {
    this.life.kill();
    this.disk.killProcesses();
  }
}

test('the code of a process that has ended does not continue, and reaches no crash point', async () => {
  const host = new Host();
  let continued = false;
  const work = async (): Promise<void> => {
    const file = await host.files.open('/a', 'create');
    await file.write(Buffer.from('0123456789'), 0);
    host.kill();
    void file.write(Buffer.from('stale'), 0);
    void file.sync();
    host.disk.killProcesses(); // As at the end of the next process.
    await host.files.list('/');
    continued = true;
  };
  await host.run(work());
  assert.equal(continued, false);
  assert.deepEqual(host.reached, ['create', 'write']);
  assert.equal(Buffer.from(host.disk.peek('/a')).toString(), '0123456789');
});

test('writes and syncs fail, reads return other bytes, and operations wait, as the faults demand', async () => {
  const host = new Host();
  const { kernel, disk, files } = host;
  const work = async (): Promise<void> => {
    const file = await files.open('/a', 'create');
    await file.write(Buffer.from('0123456789'), 0);
    disk.trouble.failingWrites = 1;
    await assert.rejects(file.write(Buffer.from('yy'), 0), { code: 'EIO' });
    disk.trouble.failingSyncs = 1;
    await assert.rejects(file.sync(), { code: 'EIO' });
    disk.trouble.misdirectsNextRead = true;
    const target = new Uint8Array(5);
    assert.equal(await file.read(target, 5), 5);
    assert.notEqual(Buffer.from(target).toString(), '56789');
    disk.trouble.stalledUntilUs = kernel.nowUs + 1_000_000;
    const beforeUs = kernel.nowUs;
    await file.sync();
    assert(kernel.nowUs >= beforeUs + 1_000_000);
  };
  await host.run(work());
});
