// These settings change the whole process. Only commands make them, because a member inside another program does not
// own its process. `memoryBytes` is the most memory that the process can get.
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { collectPassedDataWith } from '@quorate/storage';

type Collect = NonNullable<typeof globalThis.gc>;

/** V8 allows its heap half of a small machine or container. Below this, garbage would take what the memory budget needs. */
const roomyHeapBytes = 1024 * 1024 * 1024;

/** Call this before the member starts. */
export function tuneHeapForRequests(): void {
  // Requests survive collections while they wait for the disk. V8 would then create all later ones in its old generation,
  // where only a full collection frees them.
  setFlagsFromString('--no-allocation-site-pretenuring');
  freePassedDataEarly();
}

/** For commands that stream much data. See `passedOn`. */
export function freePassedDataEarly(): void {
  let collect: Collect | null = null;
  collectPassedDataWith(() => {
    collect ??= findCollect();
    collect({ type: 'minor' });
  });
}

/**
 * V8 optimizes a function after some thousand calls, and starts to count again whenever the function meets a new shape of
 * object. Until then a write takes three times the CPU time, which at few requests lasts for minutes. A member runs
 * the same code all its life, so that code is optimized early. Call this before the member starts.
 */
export function optimizeEarly(): void {
  setFlagsFromString('--invocation-count-for-maglev=40');
  setFlagsFromString('--minimum-invocations-after-ic-update=30');
  // V8 then compiles hundreds of functions at once. Its threads would free the memory of these jobs only after the last
  // one, and glibc would keep that memory.
  setFlagsFromString('--no-maglev-destroy-on-background');
}

/**
 * V8 begins a full collection when its old generation has less room than the young one has size. A busy member has a large
 * young and a small old one, and would collect again and again. So the old one may grow to twice what has survived,
 * unless memory is short.
 * Call this after the member has started, so that the garbage of the start goes early.
 */
export function letHeapGrow(memoryBytes: number): void {
  setFlagsFromString(`--heap-growing-percent=${isRoomy(memoryBytes) ? 100 : 25}`);
  // On a busy machine, the thread that frees buffers falls behind the one that makes them.
  if (!isRoomy(memoryBytes)) setFlagsFromString('--no-concurrent-array-buffer-sweeping');
}

/**
 * V8 shrinks a heap 100 s after its last full collection. That discards much optimized code, so that the next thousands of
 * requests take more CPU time. V8 would also shrink it after a quiet 10 s, but takes the usual allocation rate of the C++
 * heap, zero, for an unknown one. The context of `findCollect` makes that rate positive for a while. This function keeps
 * the 100 s, unless memory is short. Call it before `collectStartGarbage`.
 */
export function keepCodeThroughPauses(memoryBytes: number): void {
  // An older V8 prints an error about this flag.
  const hasFlag = Number.parseInt(process.versions.node, 10) >= 26;
  if (hasFlag && isRoomy(memoryBytes)) setFlagsFromString('--memory-reducer-delay-ms=100000');
}

/** Makes one full collection, so that the first requests do not wait for one. Call this after `letHeapGrow`. */
export function collectStartGarbage(): void {
  findCollect()();
}

/** V8's limit alone does not tell: it overlooks parent cgroups and `ulimit`, and `--max-old-space-size` may exceed the memory. */
function isRoomy(memoryBytes: number): boolean {
  return Math.min(getHeapStatistics().heap_size_limit, memoryBytes / 2) >= roomyHeapBytes;
}

/** V8 shows this function only to new contexts, and only with a flag. */
function findCollect(): Collect {
  if (globalThis.gc !== undefined) return globalThis.gc; // The process has the flag, and keeps it.
  setFlagsFromString('--expose-gc');
  const found = runInNewContext('gc') as Collect;
  setFlagsFromString('--no-expose-gc');
  return found;
}
