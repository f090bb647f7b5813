import { posix } from 'node:path';
import { packageTarget, relativeTarget } from '../module-graph.ts';
import type { Violation } from '../violation.ts';
import { type Module, type Package, parseManifest, type Workspace } from '../workspace.ts';

/** "A: B" means that A may import B, and whatever B may import. docs/decisions/0002 says why. */
const arrows: Readonly<Record<string, readonly string[]>> = {
  raft: [],
  protocol: [],
  grpc: [],
  text: ['protocol'],
  certificates: ['text'],
  admin: ['text'],
  console: ['admin'],
  storage: ['raft'],
  kv: ['text'],
  backup: ['storage', 'kv'],
  replica: ['backup'],
  api: ['replica', 'grpc'],
  server: ['api', 'grpc', 'certificates', 'console'],
  simulator: ['api', 'client'],
  client: ['text', 'grpc'],
  bench: ['client'],
  playground: ['raft'],
  adapters: ['client'],
  embedded: ['server', 'client', 'simulator'],
  cli: ['embedded', 'adapters', 'bench'],
};

/** Packages whose code is bundled with all that it imports, so that nobody installs that. */
const bundledPackages: ReadonlySet<string> = new Set(['console']);

/** What the tests of a package may import in addition. */
const testArrows: Readonly<Record<string, readonly string[]>> = {
  adapters: ['raft', 'simulator'],
  backup: ['certificates'],
  client: ['certificates', 'api', 'replica'],
  embedded: ['bench'],
};

/**
 * Holds the architecture: imports between packages follow the arrows, go through what a package exports,
 * and are declared in the package.json; what is declared is also used.
 */
export function packageArrows(workspace: Workspace): Violation[] {
  return [
    ...workspace.packages.flatMap((owner) => checkManifest(workspace, owner)),
    ...workspace.modules.flatMap((module) => checkModule(workspace, module)),
  ];
}

/** Everything that a package or its tests may import, by folder name. */
function allowedFrom(folder: string, forTests: boolean): ReadonlySet<string> {
  const allowed = new Set<string>();
  const visit = (name: string): void => {
    for (const next of arrows[name] ?? []) {
      allowed.add(next);
      visit(next);
    }
  };
  visit(folder);
  for (const next of forTests ? (testArrows[folder] ?? []) : []) allowed.add(next);
  return allowed;
}

function folderOf(owner: Package): string {
  return owner.directory.slice('packages/'.length);
}

function checkManifest(workspace: Workspace, owner: Package): Violation[] {
  const folder = folderOf(owner);
  const at = { path: owner.manifestPath, line: 1 };
  if (arrows[folder] === undefined) {
    const remedy = 'add it to tests/tidy/rules/package-arrows.ts with a decision in docs/decisions';
    return [{ ...at, what: `package ${folder} has no arrows`, remedy }];
  }
  const violations: Violation[] = [];
  const used = new Set<string>();
  for (const module of workspace.modules) {
    for (const found of module.package === owner ? module.imports : []) {
      const name = packageTarget(found)?.name ?? '';
      used.add(name).add(`@types/${name}`);
    }
  }
  const { dependencies, optionalDependencies, devDependencies } = owner.manifest;
  for (const name of Object.keys({ ...dependencies, ...optionalDependencies, ...devDependencies })) {
    const target = workspace.packages.find((candidate) => candidate.manifest.name === name);
    if (target !== undefined && !allowedFrom(folder, name in devDependencies).has(folderOf(target))) {
      const remedy = 'remove the dependency';
      violations.push({ ...at, what: `${folder} must not depend on ${folderOf(target)}`, remedy });
    } else if (!used.has(name)) {
      const remedy = 'remove the dependency';
      violations.push({ ...at, what: `nothing in ${folder} imports ${name}`, remedy });
    }
  }
  return violations;
}

function checkModule(workspace: Workspace, module: Module): Violation[] {
  const violations: Violation[] = [];
  for (const found of module.imports) {
    const report = (what: string, remedy: string): void => {
      violations.push({ path: module.path, line: found.line, what, remedy });
    };
    const relative = relativeTarget(module, found);
    if (relative !== null) {
      const home = module.package === null ? null : `${module.package.directory}/`;
      if (
        found.kind === 'module' &&
        (home === null ? relative.startsWith('packages/') : !relative.startsWith(home))
      ) {
        report(`"${found.specifier}" reaches into another package`, 'import the package by its name');
      }
      continue;
    }
    const target = packageTarget(found);
    if (target === null) {
      continue;
    }
    const owner = workspace.packages.find((candidate) => candidate.manifest.name === target.name);
    if (owner === undefined) {
      checkDeclared(workspace, module, target.name, report);
      continue;
    }
    if (owner.manifest.exports[target.subpath] === undefined) {
      const remedy = `use what ${target.name} exports, or add an export to its package.json`;
      report(`"${found.specifier}" is not an export of ${target.name}`, remedy);
    }
    if (module.package !== null && module.package !== owner) {
      const from = folderOf(module.package);
      if (!allowedFrom(from, module.kind !== 'production').has(folderOf(owner))) {
        report(
          `${from} must not import ${folderOf(owner)}`,
          'declare what you need as an interface, or move the code',
        );
      }
      checkDeclared(workspace, module, target.name, report);
    }
  }
  return violations;
}

/**
 * A package's source may use what its own package.json declares. Tests, and what builds a package from outside of `src/`, may also use what the root's
 * package.json declares. An example may have a package.json of its own.
 */
function checkDeclared(
  workspace: Workspace,
  module: Module,
  name: string,
  report: (what: string, remedy: string) => void,
): void {
  const folder = posix.dirname(module.path);
  const example = folder.startsWith('examples/') ? workspace.files.get(`${folder}/package.json`) : undefined;
  const own = example === undefined ? module.package?.manifest : parseManifest(example);
  const declared =
    own !== undefined &&
    [own.dependencies, own.optionalDependencies, own.peerDependencies].some((each) => name in each);
  const forDevelopment =
    (own !== undefined && name in own.devDependencies) || name in workspace.rootManifest.devDependencies;
  const isOurs = module.package === null && name.startsWith('@quorate/');
  const isPublished =
    module.kind === 'production' &&
    !bundledPackages.has(module.package === null ? '' : folderOf(module.package)) &&
    module.path.startsWith(`${module.package?.directory ?? ''}/src/`);
  if (!declared && !(forDevelopment && !isPublished) && !isOurs) {
    const where = module.package?.manifestPath ?? 'package.json';
    report(`${name} is not a dependency in ${where}`, 'declare it there, or do without');
  }
}
