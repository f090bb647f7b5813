#!/usr/bin/env node
// The `quorate` command. An installed package runs the built program, and a checkout runs the sources. Both change to the
// Node.js that package.json pins if they must, so the files of this folder run on old versions, too.
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { keepCompiledCode } from './cache.js';
import { isSupportedNode } from './supported-node.js';

// An import would load everything that the module can load on demand. A command has no time for that.
const require = createRequire(import.meta.url);
const { existsSync, realpathSync } = require('node:fs');

const sourceCondition = '--conditions=quorate-source';
const here = (path) => fileURLToPath(new URL(path, import.meta.url));
const isWindows = process.platform === 'win32';
const isCheckout = existsSync(here('../packages/cli/src/main.ts'));

let otherNode;
try {
  otherNode = await chooseNode();
} catch (error) {
  fail(error.message);
}
if (otherNode !== null) {
  runWith(otherNode);
} else {
  if (process.env.QUORATE_LAUNCHER_FD !== undefined) endWithLauncher();
  if (isCheckout) findSources();
  // An installed member uses no cache: it would save little, and a damaged cache must not keep a member from starting.
  if (isCheckout || process.argv[2] !== 'serve') keepCompiledCode(isCheckout);
  await import(isCheckout ? '../packages/cli/src/main.ts' : '../dist/main.js');
}

/** The path of the Node.js that must run the command, or null if this one can. */
async function chooseNode() {
  if (!isCheckout) {
    if (!existsSync(here('../dist/main.js'))) {
      throw new Error(
        'the package was not built; install a git URL without --ignore-scripts, or a packed file',
      );
    }
    return isSupportedNode(process.versions.node) ? null : (await import('./pinned-node.js')).pinnedNode();
  }
  if (process.execArgv.includes(sourceCondition) && isSupportedNode(process.versions.node)) return null;
  const pinned = here(`../node_modules/node/bin/node${isWindows ? '.exe' : ''}`);
  if (!existsSync(pinned))
    throw new Error('the checkout has no Node.js of its own yet; run "npm ci" in it first');
  return realpathSync(pinned) === process.execPath ? null : pinned;
}

/**
 * Sources import files by their exact names, so Node.js need not search for them. The search would take a fifth of the
 * time of a command.
 */
function findSources() {
  require('node:module').registerHooks({
    resolve(specifier, context, next) {
      if (specifier.startsWith('.') && specifier.endsWith('.ts')) {
        const { href } = new URL(specifier, context.parentURL);
        return { url: href, format: 'module-typescript', shortCircuit: true };
      }
      return next(specifier, context);
    },
  });
}

/** Runs this file with another Node.js. */
function runWith(node) {
  const args = [...(isCheckout ? [sourceCondition] : []), here('quorate.js'), ...process.argv.slice(2)];
  // Windows has the function, but it throws.
  if (typeof process.execve === 'function' && !isWindows) {
    // Replace this process, so that signals and exit codes need no forwarding.
    process.removeAllListeners('warning');
    process.execve(node, [node, ...args], process.env);
  }
  const child = require('node:child_process').spawn(node, args, {
    stdio: ['inherit', 'inherit', 'inherit', 'pipe'],
    env: { ...process.env, QUORATE_LAUNCHER_FD: '3' },
  });
  // Windows tells both processes, and would end the child at once. Elsewhere the child takes an echo for one signal.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK']) {
    process.on(signal, () => isWindows || child.kill(signal));
  }
  // These would end only the launcher, or open its debugger. The child decides what they mean.
  const others = ['QUIT', 'USR1', 'USR2', 'ALRM', 'VTALRM', 'XCPU', 'ABRT', 'SYS', 'IO', 'PWR', 'STKFLT'];
  if (!/-prof|--inspect/.test([...process.execArgv, process.env.NODE_OPTIONS].join(' '))) others.push('PROF');
  for (const name of isWindows ? [] : others) process.on(`SIG${name}`, () => child.kill(`SIG${name}`));
  child.on('error', (error) => fail(`cannot run ${node}: ${error.message}`));
  child.on('exit', (code, signal) => {
    if (signal === null) process.exit(code ?? 1);
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}

/** Users know only the id of the launcher. If they kill it, its pipe closes, and this process must end too. */
function endWithLauncher() {
  const fd = Number(process.env.QUORATE_LAUNCHER_FD);
  delete process.env.QUORATE_LAUNCHER_FD;
  const end = () => process.kill(process.pid, 'SIGKILL');
  new (require('node:net').Socket)({ fd, writable: false }).on('error', end).on('end', end).resume().unref();
}

function fail(message) {
  require('node:fs').writeSync(2, `quorate: ${message}\n`);
  process.exit(1);
}
