// Loaded into a member with `--import`, to move its wall clock, its monotonic clock and its timers together. It is JavaScript,
// because stripping types would add to the memory and the start that are measured.
import { syncBuiltinESMExports } from 'node:module';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import nodeTimers from 'node:timers';
import { isMainThread } from 'node:worker_threads';

const parameters = new URL(import.meta.url).searchParams;
const aheadAtStartMs = Number(parameters.get('aheadMs'));
let skippedMs = 0;

const real = { date: Date.now, monotonic: performance.now.bind(performance), setTimeout, clearTimeout };
const timers = new Map();

Date.now = () => real.date() + aheadAtStartMs + skippedMs;
performance.now = () => real.monotonic() + skippedMs;
globalThis.setTimeout = (callback, delayMs = 0, ...args) => {
  const fire = () => {
    timers.delete(timer);
    callback(...args);
  };
  const timer = real.setTimeout(fire, delayMs);
  timers.set(timer, { dueMs: performance.now() + delayMs, fire });
  return timer;
};
globalThis.clearTimeout = (timer) => {
  timers.delete(timer);
  real.clearTimeout(timer);
};
Object.assign(nodeTimers, { setTimeout, clearTimeout });
syncBuiltinESMExports();

/** A timer that is not due yet keeps its real delay, so it fires at a later skip. */
function skip(ms) {
  skippedMs += ms;
  const due = [...timers].filter(([, { dueMs }]) => dueMs <= performance.now());
  for (const [timer, { fire }] of due.sort(([, one], [, other]) => one.dueMs - other.dueMs)) {
    real.clearTimeout(timer);
    if (timers.has(timer)) fire();
  }
}

/** Each line is a number of milliseconds to skip. The answer is what the process has used. */
function serve(socket) {
  createInterface(socket.unref()).on('line', (line) => {
    if (line !== '0') skip(Number(line));
    const { user, system } = process.cpuUsage();
    socket.write(`${JSON.stringify({ cpuUs: user + system, residentBytes: process.memoryUsage.rss() })}\n`);
  });
}

if (isMainThread)
  createServer(serve)
    .listen(Number(parameters.get('port')), '127.0.0.1')
    .unref();
