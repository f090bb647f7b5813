// Runs `simulate` with the same arguments, and then lists the code that no run has reached.
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type Profiler, Session } from 'node:inspector';
import { type FileGaps, findGaps } from './file-gaps.ts';

const packageNames = ['raft', 'replica', 'kv', 'api', 'client'];
const root = new URL('../../../../', import.meta.url);
const reportPath = 'coverage/simulator.txt';

type SourceFile = FileGaps & { readonly path: string };

function filesOf(name: string, scripts: readonly Profiler.ScriptCoverage[]): SourceFile[] {
  const paths = globSync(`packages/${name}/src/**/*.ts`, { cwd: root });
  return paths
    .filter((path) => !/\.test\.ts$|\btesting\b/.test(path))
    .sort()
    .flatMap((path) => {
      const file = new URL(path, root);
      const source = readFileSync(file, 'utf8');
      const script = scripts.find(({ url }) => url === file.href);
      if (script !== undefined) return { path, ...findGaps(source, script.functions) };
      // A file that was never loaded is one gap, unless it has only types.
      if (!/^export (async|class|const|function)/m.test(source)) return [];
      const ranges = [{ startOffset: 0, endOffset: source.length, count: 0 }];
      return { path, ...findGaps(source, [{ functionName: '', isBlockCoverage: false, ranges }]) };
    });
}

function totalsOf(files: readonly SourceFile[]): string {
  const gaps = files.flatMap((file) => file.gaps);
  const branches = gaps.filter(({ kind }) => kind === 'branch').length;
  const lines = files.reduce((sum, file) => sum + file.lines, 0);
  const missed = files.reduce((sum, file) => sum + file.missedLines, 0);
  return `${branches} branches, ${gaps.length - branches} functions, ${missed} of ${lines} lines (${((100 * missed) / lines).toFixed(1)} %)`;
}

function report(scripts: readonly Profiler.ScriptCoverage[]): void {
  const packages = packageNames.map((name) => ({ name, files: filesOf(name, scripts) }));
  const totals = packages.map(({ name, files }) => `${name.padEnd(8)} ${totalsOf(files)}\n`).join('');
  const list = packages
    .flatMap(({ files }) => files)
    .flatMap(({ path, gaps }) => gaps.map(({ kind, line, text }) => `${path}:${line} ${kind}: ${text}\n`));
  const file = new URL(reportPath, root);
  mkdirSync(new URL('.', file), { recursive: true });
  writeFileSync(file, `${totals}\n${list.join('')}`);
  process.stderr.write(`\nnever reached, as listed in ${reportPath}:\n${totals}`);
}

// A session with its own thread answers synchronously, so the report also follows an uncaught error.
const session = new Session();
session.connect();
session.post('Profiler.enable');
session.post('Profiler.startPreciseCoverage', { callCount: false, detailed: true });
process.on('exit', () => {
  session.post('Profiler.takePreciseCoverage', (error, coverage) => {
    if (error !== null) throw error;
    report(coverage.result);
  });
});
// V8 counts blocks only in code that it compiles from now on.
await import('../main.ts');
