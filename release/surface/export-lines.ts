import assert from 'node:assert/strict';
import { SymbolFlags, type Symbol as TypeSymbol } from 'typescript/unstable/sync';
import type { CompiledProject } from './compiled-project.ts';
import { TypeLines } from './type-lines.ts';

type Export = { readonly path: string; readonly symbol: TypeSymbol };

/** A line for each export of each entry point, and for each of its members. */
export function exportLines(project: CompiledProject): string[] {
  const { entryPoints, program, checker } = project;
  const exportsOf = (module: TypeSymbol, prefix: string): Export[] =>
    checker.getExportsOfModule(module).flatMap((each) => {
      const symbol = each.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(each) : each;
      const path = prefix + each.name;
      assert(!checker.isUnknownSymbol(symbol), `the compiler does not find ${path}: run npm install`);
      // A namespace may share its name with a constant or a type.
      const isMore = symbol.flags & (SymbolFlags.Type | SymbolFlags.Value) & ~SymbolFlags.Module;
      return [
        ...(isMore ? [{ path, symbol }] : []),
        ...(symbol.flags & SymbolFlags.Module ? exportsOf(symbol, `${path}.`) : []),
      ];
    });
  const exports = entryPoints.flatMap(({ name, file }) => {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    assert(module !== undefined, `${file} is no module, but package.json exports it as ${name}`);
    return exportsOf(module, `${name} `);
  });
  const types = new TypeLines(
    project,
    exports.map(({ symbol }) => symbol),
  );
  const references: string[] = [];
  for (const { path, symbol } of exports) {
    // The package `quorate` exports much of the others again.
    const name = path.slice(path.indexOf(' '));
    const original = path.startsWith('quorate')
      ? exports.find(
          (each) => each.symbol === symbol && each.path.startsWith('@') && each.path.endsWith(name),
        )
      : undefined;
    if (original === undefined) types.addExport(path, symbol);
    else references.push(`${path}: as in ${original.path.replace(name, '')}`);
  }
  return [...types.lines, ...references];
}
