/**
 * Wraps an `import()`, so that it needs no file once it has succeeded. Node.js keeps a loaded module, but looks for its file again
 * when another module imports it, or if the program has hooks for loading. After a failure, the next call tries again.
 */
export function importOnce<Module>(load: () => Promise<Module>): () => Promise<Module> {
  let loaded: Module | undefined;
  return async () => (loaded ??= await load());
}
