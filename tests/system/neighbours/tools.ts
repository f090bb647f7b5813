/** The tools that a service may load beside Quorate, each with a program that runs the scenario and shows that the tool is active. */
import { collectorUrl } from '../harness/loopback-only.ts';

export const pinnedTools = [
  'nock@15.0.7',
  'msw@3.0.13',
  'jest@30.5.2',
  'vitest@4.1.12',
  '@sinonjs/fake-timers@15.5.0',
  '@opentelemetry/api@1.10.0',
  '@opentelemetry/auto-instrumentations-node@0.82.0',
  '@sentry/node@11.16.0',
  'dd-trace@6.21.0',
  'graceful-fs@4.2.12',
  'tsx@4.23.15',
  'pnpm@12.26.0',
  '@yarnpkg/cli-dist@4.19.0',
];

export type Tool = {
  readonly name: string;
  /** The folder in which the command runs. Default: the project that npm has installed. */
  readonly project?: string;
  /** The texts of the program's files, by name. */
  readonly files: Readonly<Record<string, string>>;
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Matches a request that the tool must have sent to the collector. */
  readonly exported?: RegExp;
};

const imports = `import assert from 'node:assert/strict';
  import * as quorate from 'quorate';
  import { clientUrl, runScenario } from './scenario.mjs';`;

/** A program that Node.js runs after the module `preload`. The body of `check` can use the exports of that module as `tool`. */
function preloaded(stem: string, preload: string, check: string): Pick<Tool, 'files' | 'command'> {
  const program = `${imports}
    import * as tool from './${stem}-preload.mjs';
    await runScenario(quorate, async () => { ${check} });`;
  return {
    files: { [`${stem}-preload.mjs`]: preload, [`${stem}.mjs`]: program },
    command: ['node', `--import=./${stem}-preload.mjs`, `${stem}.mjs`],
  };
}

const mocks: readonly Tool[] = [
  {
    name: 'nock',
    ...preloaded(
      'nock',
      `import nock from 'nock';
      nock('${collectorUrl}').get('/').reply(200, 'mocked');`,
      `assert.equal(await (await fetch('${collectorUrl}')).text(), 'mocked');`,
    ),
  },
  {
    name: 'MSW',
    ...preloaded(
      'msw',
      `import { http, HttpResponse } from 'msw';
      import { setupServer } from 'msw/node';
      setupServer(http.get('${collectorUrl}', () => HttpResponse.text('mocked'))).listen();`,
      `assert.equal(await (await fetch('${collectorUrl}')).text(), 'mocked');`,
    ),
  },
  {
    name: 'graceful-fs',
    ...preloaded(
      'graceful-fs',
      `import fs from 'node:fs';
      import gracefulFs from 'graceful-fs';
      export const { open } = fs;
      gracefulFs.gracefulify(fs);`,
      "assert.notEqual(process.getBuiltinModule('node:fs').open, tool.open);",
    ),
  },
];

/** A test file is no script, so the process that is killed runs without the test runner. */
const testFile = (check: string): string => `${imports}
  test('scenario', () => runScenario(quorate, () => { ${check} }, 'host.mjs'), 600_000);`;
const host = { 'host.mjs': `${imports} await runScenario(quorate);` };

/** Jest runs a test in a realm of its own, to which the arrays of Node.js are foreign. */
const testRunners: readonly Tool[] = [
  {
    name: 'Jest',
    files: {
      ...host,
      'jest.test.mjs': testFile(
        "expect(process.getBuiltinModule('node:fs').readdirSync('.')).not.toBeInstanceOf(Array);",
      ),
    },
    command: [
      'node',
      '--experimental-vm-modules',
      'node_modules/jest/bin/jest.js',
      'jest.test',
      '--no-watchman',
    ],
  },
  {
    name: 'Vitest',
    files: { ...host, 'vitest.test.mjs': testFile("expect(process.env.VITEST).toBe('true');") },
    command: ['node', 'node_modules/vitest/vitest.mjs', 'run', 'vitest.test', '--globals'],
  },
];

/** The clock stands still during the scenario, and then fires a timer that was due all the time. */
function withFakeTimers(stem: string, install: string): Pick<Tool, 'files' | 'command'> {
  const program = `${imports}
    ${install}
    let hasFired = false;
    setTimeout(() => (hasFired = true), 1);
    await runScenario(quorate, () => assert.equal(hasFired, false));
    clock.tick(1);
    assert.equal(hasFired, true);`;
  return { files: { [`${stem}.mjs`]: program }, command: ['node', `${stem}.mjs`] };
}

const fakeTimers: readonly Tool[] = [
  {
    name: "Sinon's fake timers",
    ...withFakeTimers(
      'sinon',
      `import FakeTimers from '@sinonjs/fake-timers';
      // As docs/guides/testing-your-code.md says.
      const clock = FakeTimers.install({ toNotFake: ['nextTick', 'performance'] });`,
    ),
  },
  {
    name: 'the fake timers of node:test',
    ...withFakeTimers(
      'node-test',
      `import { mock } from 'node:test';
      const clock = mock.timers;
      clock.enable();`,
    ),
  },
];

const askMember = "assert.equal((await fetch(clientUrl + '/health')).status, 200);";

const tracers: readonly Tool[] = [
  {
    name: "OpenTelemetry's automatic instrumentation",
    ...preloaded(
      'opentelemetry',
      `import { register } from 'node:module';
      register('@opentelemetry/instrumentation/hook.mjs', import.meta.url);
      await import('@opentelemetry/auto-instrumentations-node/register');`,
      askMember,
    ),
    environment: {
      OTEL_NODE_RESOURCE_DETECTORS: 'none',
      OTEL_EXPORTER_OTLP_ENDPOINT: collectorUrl,
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    },
    exported: /^\/v1\/traces .*"\/health"/s,
  },
  {
    name: 'Sentry',
    ...preloaded(
      'sentry',
      `import * as Sentry from '@sentry/node';
      Sentry.init({ dsn: '${collectorUrl.replace('//', '//key@')}/1', tracesSampleRate: 1 });
      export const { flush } = Sentry;`,
      `${askMember} await tool.flush();`,
    ),
    environment: { OTEL_NODE_RESOURCE_DETECTORS: 'none' },
    exported: /^\/api\/1\/envelope.*"\/health"/s,
  },
  {
    name: 'dd-trace without an agent',
    ...preloaded(
      'dd-trace',
      `import 'dd-trace/initialize.mjs';
      import { subscribe } from 'node:diagnostics_channel';
      export const tracedUrls = [];
      subscribe('dd-trace:span:finish', (span) => tracedUrls.push(span.context().getTag('http.url')));`,
      `${askMember} assert.ok(tool.tracedUrls.includes(clientUrl + '/health'));`,
    ),
    environment: {
      // Nothing listens at these ports of the namespace.
      DD_TRACE_AGENT_URL: 'http://127.0.0.1:8126',
      DD_DOGSTATSD_HOST: '127.0.0.1',
      DD_INSTRUMENTATION_TELEMETRY_ENABLED: 'false',
      DD_REMOTE_CONFIGURATION_ENABLED: 'false',
      DD_CRASHTRACKING_ENABLED: 'false',
      OTEL_NODE_RESOURCE_DETECTORS: 'none',
    },
  },
];

/** Node.js cannot run an enum itself. From CommonJS, tsx also transforms the files of the package. */
const typeScript: readonly Tool[] = ['mts', 'cts'].map((extension) => ({
  name: `tsx with a .${extension} file`,
  files: {
    [`tsx.${extension}`]: `${imports}
      enum Compiled { Yes = 7 }
      void runScenario(quorate, () => assert.equal(Compiled[7], 'Yes'));`,
  },
  command: ['node', 'node_modules/tsx/dist/cli.mjs', `tsx.${extension}`],
}));

export type PackageManager = Tool & { readonly project: string };

/** Each installs `../quorate.tgz` without a registry. */
const manifest = {
  private: true,
  dependencies: { quorate: 'file:../quorate.tgz' },
  scripts: { start: 'node program.mjs' },
};
const resolving = (pattern: RegExp): string => `${imports}
  await runScenario(quorate, () => assert.match(import.meta.resolve('quorate'), ${String(pattern)}));`;

export const packageManagers: readonly PackageManager[] = [
  {
    name: 'pnpm',
    project: 'pnpm',
    files: {
      'package.json': JSON.stringify(manifest),
      'pnpm-workspace.yaml': `updateNotifier: false\nregistry: ${collectorUrl}\n`,
      'program.mjs': resolving(/node_modules\/\.pnpm\/quorate@/),
    },
    command: [`../npm/node_modules/@pnpm/exe.linux-${process.arch}/pnpm`, 'start'],
  },
  {
    name: 'Yarn 4',
    project: 'yarn',
    files: {
      'package.json': JSON.stringify(manifest),
      'yarn.lock': '',
      'program.mjs': resolving(/\.zip\/node_modules\/quorate\//),
    },
    command: ['node', '../npm/node_modules/@yarnpkg/cli-dist/bin/yarn.js', 'start'],
    environment: { YARN_ENABLE_TELEMETRY: '0', YARN_NPM_REGISTRY_SERVER: collectorUrl },
  },
];

export const tools: readonly Tool[] = [
  ...tracers,
  ...testRunners,
  ...mocks,
  ...fakeTimers,
  ...typeScript,
  ...packageManagers,
];
